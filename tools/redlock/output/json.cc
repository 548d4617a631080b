#include "output/json.h"

#include <algorithm>
#include <nlohmann/json.hpp>

namespace redlock::tool {

// Copies a value into the library's type, which escapes strings and formats numbers.
struct json::converter {
  using result = nlohmann::ordered_json;

  result operator()(const json& value) const { return std::visit(*this, value.value_); }

  result operator()(const array_type& elements) const {
    result out = result::array();
    for (const json& element : elements) out.push_back((*this)(element));
    return out;
  }

  result operator()(const object_type& members) const {
    result out = result::object();
    for (std::size_t i = 0; i < members.names.size(); ++i) {
      out[members.names[i]] = (*this)(members.values[i]);
    }
    return out;
  }

  template <class Scalar>
  result operator()(const Scalar& scalar) const {
    return scalar;
  }
};

json json::array() {
  json out;
  out.value_ = array_type();
  return out;
}

json json::object(std::initializer_list<std::pair<std::string_view, json>> members) {
  json out;
  out.value_ = object_type();
  for (const auto& [name, value] : members) out[name] = value;
  return out;
}

json& json::operator[](std::string_view name) {
  if (std::holds_alternative<std::nullptr_t>(value_)) value_ = object_type();
  auto& [names, values] = std::get<object_type>(value_);
  const auto found = std::ranges::find(names, name);
  if (found != names.end()) return values[static_cast<std::size_t>(found - names.begin())];
  names.emplace_back(name);
  return values.emplace_back();
}

void json::push_back(json element) { std::get<array_type>(value_).push_back(std::move(element)); }

json& json::back() { return std::get<array_type>(value_).back(); }

std::string as_line(const json& value) {
  const nlohmann::ordered_json converted = json::converter()(value);
  return converted.dump(-1, ' ', true, nlohmann::ordered_json::error_handler_t::replace) + "\n";
}

}  // namespace redlock::tool
