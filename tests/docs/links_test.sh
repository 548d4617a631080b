#!/bin/sh
# links_test.sh: every file and heading that the documentation links to exists, and the README links
# to every page.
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

for page in ./*.md docs/*.md docs/*/*.md tests/cases.md; do
  for link in $(prose_of "$page" | grep -oE '\]\([^):]+\)' | sed 's/^](//; s/)$//'); do
    file=${link%%#*}
    target=$(dirname "$page")/${file:-$(basename "$page")}
    if [ ! -e "$target" ]; then
      complain "$page: no file $file"
    elif [ "$file" != "$link" ] && ! anchors_of "$target" | grep -qxF -- "${link#*#}"; then
      complain "$page: no heading for $link"
    fi
  done
done

for page in docs/*.md docs/*/*.md; do
  grep -qF "]($page)" README.md || complain "README.md: no link to $page"
done
[ -z "$failed" ]
