"""Packs the system's hiredis or libuv in the shape of ConanCenter's, for tests/packages/conan.

The library gets another name, so that only the generated CMake package can lead to it.
"""

import shutil
import subprocess
from pathlib import Path

from conan import ConanFile

TARGETS = {"hiredis": "hiredis::hiredis", "libuv": "libuv::uv"}
HEADERS = {"hiredis": ["hiredis/*.h"], "libuv": ["uv.h", "uv/*.h"]}


class StandIn(ConanFile):
    package_type = "shared-library"
    settings = "os", "arch"

    def package(self) -> None:
        package = Path(self.package_folder)
        for pattern in HEADERS[self.name]:
            for header in Path("/usr/include").glob(pattern):
                place = package / header.relative_to("/usr")
                place.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(header, place)
        file = f"lib{self.name.removeprefix('lib')}.so"
        library = subprocess.check_output(["c++", f"-print-file-name={file}"], text=True).strip()
        (package / "lib").mkdir()
        shutil.copy(library, package / f"lib/libconan_{self.name}.so")

    def package_info(self) -> None:
        self.cpp_info.set_property("cmake_target_name", TARGETS[self.name])
        self.cpp_info.libs = [f"conan_{self.name}"]
