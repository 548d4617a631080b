#!/bin/sh
# links_test.sh: every file and heading that the documentation links to exists, as does every page
# that a header, message, script or test names. The README links to every page.
set -eu
cd "$(dirname "$0")/../.."

failed=
complain() {
  echo "$*"
  failed=yes
}

# Drops code blocks, where a lambda looks like a link and a comment like a heading.
prose_of() { awk '/^```/ { code = !code } !code' "$1"; }

# Prints the anchors that GitHub derives from a page's headings.
anchors_of() {
  prose_of "$1" | sed -n 's/^##* //p' | tr '[:upper:] ' '[:lower:]-' | tr -cd 'a-z0-9_\n-'
}

# check SOURCE TARGET LINK: TARGET exists, and has the heading that follows a # in LINK.
check() {
  if [ ! -e "$2" ]; then
    complain "$1: no file for $3"
  elif [ "${3#*#}" != "$3" ] && ! anchors_of "$2" | grep -qxF -- "${3#*#}"; then
    complain "$1: no heading for $3"
  fi
}

for page in ./*.md docs/*.md docs/*/*.md bench/*.md packaging/*.md tests/*.md; do
  for link in $(prose_of "$page" | grep -oE '\]\([^):]+\)' | sed 's/^](//; s/)$//'); do
    file=${link%%#*}
    check "$page" "$(dirname "$page")/${file:-$(basename "$page")}" "$link"
  done
done

# Other files name a page by its path from the top of the repository.
mentions=$(grep -rIoE --exclude='*.md' --exclude-dir=node_modules \
  'docs/[a-z/_-]+\.md(#[a-z0-9_-]+)?' \
  .ci .github bench debian docs include lib tests tools CMakeLists.txt meson.build)
for mention in $mentions; do
  link=${mention#*:}
  check "${mention%%:*}" "${link%%#*}" "$link"
done

for page in docs/*.md docs/*/*.md; do
  grep -qF "]($page)" README.md || complain "README.md: no link to $page"
done
[ -z "$failed" ]
