#!/usr/bin/env python3
"""Shows that weekly_stages.py can fail."""

import unittest

from weekly_stages import differences

SCRIPT = """\
#   quick   runs for every push
#   slow    takes long
#   root    needs privileges
#   conda   uses another compiler;
#           skipped without micromamba
readonly stages=(quick)
readonly long_stages=(quick slow
  root conda)
"""


class Differences(unittest.TestCase):
    def test_default_stages_and_those_with_micromamba_are_left_out(self) -> None:
        self.assertEqual(differences(SCRIPT, "stage: [slow]\n- {stage: root, options: x}"), [])

    def test_a_missing_stage_is_named_even_if_a_comment_has_it(self) -> None:
        found = differences(SCRIPT, "stage: [slow]\n# - {stage: root}")
        self.assertEqual(found, ["add the stage root"])

    def test_an_unknown_stage_is_named(self) -> None:
        found = differences(SCRIPT, "stage: [slow, root,\n gone]")
        self.assertEqual(found, ["remove the stage gone"])


if __name__ == "__main__":
    unittest.main()
