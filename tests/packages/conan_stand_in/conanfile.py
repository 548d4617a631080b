"""Packs a dependency from the system in the shape of its Conan package, for tests/packages/conan.

The shared libraries get other names, so that only the generated CMake package can lead to them.
"""

import shutil
import subprocess
from pathlib import Path

from conan import ConanFile

HEADERS = {
    "hiredis": ["hiredis/*.h"],
    "libuv": ["uv.h", "uv/*.h"],
    "openssl": ["openssl/*.h"],
    "lua": ["lua5.1/*"],
}
# The target of each shared library.
TARGETS = {
    "hiredis": {"hiredis": "hiredis::hiredis"},
    "libuv": {"uv": "libuv::uv"},
    "openssl": {"ssl": "OpenSSL::SSL", "crypto": "OpenSSL::Crypto"},
}


def system_library(file: str) -> str:
    return subprocess.check_output(["c++", f"-print-file-name={file}"], text=True).strip()


class StandIn(ConanFile):
    settings = "os", "arch"

    def configure(self) -> None:
        self.package_type = "static-library" if self.name == "lua" else "shared-library"

    def package(self) -> None:
        package = Path(self.package_folder)
        for pattern in HEADERS[self.name]:
            for header in Path("/usr/include").glob(pattern):
                place = package / header.relative_to("/usr")
                place.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(header, place)
        (package / "lib").mkdir()
        if self.name == "lua":
            shutil.copy(system_library("liblua5.1.a"), package / "lib")
            return
        for library in TARGETS[self.name]:
            shutil.copy(system_library(f"lib{library}.so"), package / f"lib/libconan_{library}.so")

    def package_info(self) -> None:
        if self.name == "lua":
            self.cpp_info.includedirs = ["include/lua5.1"]
            self.cpp_info.libs = ["lua5.1"]
            return
        if self.name == "openssl":
            self.cpp_info.set_property("cmake_file_name", "OpenSSL")
        for library, target in TARGETS[self.name].items():
            component = self.cpp_info.components[library]
            component.set_property("cmake_target_name", target)
            component.libs = [f"conan_{library}"]
