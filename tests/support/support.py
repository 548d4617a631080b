"""Makes this directory the package `support`, as in `from support.live import ask`.

Python searches the directory of a script first. So each directory whose scripts need the package
has a symbolic link to this file, and they run without PYTHONPATH or a change of sys.path.
"""

from pathlib import Path

__path__ = [str(Path(__file__).resolve().parent)]
