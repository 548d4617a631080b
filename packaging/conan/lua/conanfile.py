"""A static Lua 5.1 for redlock's option `testing`, since ConanCenter has only later versions."""

from typing import Any

from conan import ConanFile
from conan.tools.cmake import CMake, cmake_layout
from conan.tools.files import get


class Lua(ConanFile):  # type: ignore[misc]
    name = "lua"
    version = "5.1.5"
    description = "The Lua of Redis's scripts"
    license = "MIT"
    package_type = "static-library"
    settings: Any = "os", "arch", "compiler", "build_type"
    exports_sources = "CMakeLists.txt"
    generators = "CMakeToolchain"

    def configure(self) -> None:
        self.settings.rm_safe("compiler.cppstd")
        self.settings.rm_safe("compiler.libcxx")

    def layout(self) -> None:
        cmake_layout(self)

    def source(self) -> None:
        get(
            self,
            f"https://www.lua.org/ftp/lua-{self.version}.tar.gz",
            sha256="2640fc56a795f29d28ef15e13c34a47e223960b0240e8cb0a82d9b0738695333",
            strip_root=True,
        )

    def build(self) -> None:
        cmake = CMake(self)
        cmake.configure()
        cmake.build()

    def package(self) -> None:
        CMake(self).install()

    def package_info(self) -> None:
        self.cpp_info.libs = ["lua5.1"]
        if self.settings.os == "Linux":
            self.cpp_info.system_libs = ["m"]
