// Renders metric families in Prometheus' text format.

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <string_view>

#include "redlock/detail/prometheus_families.h"
#include "util/utf8.h"

namespace redlock::detail {
namespace {

std::string sample_number(double value) {
  if (std::isinf(value)) return "+Inf";
  std::array<char, 400> text{};  // enough for any double without an exponent
  return {
      text.data(),
      std::to_chars(text.data(), text.data() + text.size(), value, std::chars_format::fixed).ptr};
}

// The path of a socket, or a server's error code, can have any bytes.
std::string label_as_utf8(std::string_view bytes) {
  std::string text;
  while (!bytes.empty()) {
    const bool is_ascii = static_cast<unsigned char>(bytes.front()) < 0x80;
    const std::size_t length = is_ascii ? 1 : util::first_text_character(bytes).length;
    text += length == 0 ? util::hex_escape(bytes.front()) : std::string(bytes.substr(0, length));
    bytes.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return text;
}

void append_sample(std::string& text, const metric_sample& sample) {
  text += sample.name;
  const char* separator = "{";
  for (const auto& [name, value] : sample.labels) {
    text.append(std::exchange(separator, ",")).append(name).append("=\"");
    for (const char c : value) {
      if (c == '\\' || c == '"' || c == '\n') text += '\\';
      text += c == '\n' ? 'n' : c;
    }
    text += '"';
  }
  text.append(sample.labels.empty() ? " " : "} ").append(sample_number(sample.value)).append("\n");
}

}  // namespace

const char* type_name(metric_type type) noexcept {
  if (type == metric_type::counter) return "counter";
  return type == metric_type::gauge ? "gauge" : "histogram";
}

std::vector<metric_sample> samples_of(const metric_family& family) {
  std::vector<metric_sample> all;
  for (const metric_series& series : family.series) {
    metric_labels labels = series.labels;
    for (auto& [name, value] : labels) value = label_as_utf8(value);
    if (family.type != metric_type::histogram) {
      all.push_back({family.name, labels, series.value});
      continue;
    }
    for (const metric_bucket& bucket : series.buckets) {
      all.push_back({family.name + "_bucket", labels, static_cast<double>(bucket.count)});
      all.back().labels.emplace_back("le", sample_number(bucket.bound));
    }
    all.push_back(
        {family.name + "_count", labels, static_cast<double>(series.buckets.back().count)});
    all.push_back({family.name + "_sum", labels, series.value});
  }
  return all;
}

std::string prometheus_text(const std::vector<metric_family>& families) {
  std::string text;
  for (const metric_family& family : families) {
    text += "# HELP " + family.name + ' ' + family.help + '\n';
    text += "# TYPE " + family.name + ' ' + type_name(family.type) + '\n';
    for (const metric_sample& sample : samples_of(family)) append_sample(text, sample);
  }
  return text;
}

}  // namespace redlock::detail
