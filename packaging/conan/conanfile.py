"""The Conan 2 recipe of the library and the C API, built from this checkout."""

import re
from pathlib import Path
from typing import Any

from conan import ConanFile
from conan.errors import ConanInvalidConfiguration
from conan.tools.build import check_min_cppstd, stdcpp_library
from conan.tools.cmake import CMake, CMakeDeps, CMakeToolchain, cmake_layout
from conan.tools.files import copy, rm, rmdir

required_conan_version = ">=2.1"


class Redlock(ConanFile):  # type: ignore[misc]
    name = "redlock"
    description = "Locks on a quorum of independent Redis masters"
    license = "MIT"
    package_type = "library"
    # Conan replaces these two with objects.
    settings: Any = "os", "arch", "compiler", "build_type"
    options: Any = {"shared": [True, False], "tls": [True, False], "testing": [True, False]}
    default_options = {"shared": False, "tls": True, "testing": False}

    def _checkout(self) -> Path:
        return Path(self.recipe_folder).parents[1]

    def _libraries(self) -> dict[str, list[str]]:
        """The packages that the library links, and their libraries' names on a system."""
        libraries = {"hiredis": ["hiredis"], "libuv": ["uv"]}
        if self.options.tls:
            libraries["openssl"] = ["ssl", "crypto"]
        return libraries

    def set_version(self) -> None:
        header = (self._checkout() / "include/redlock/version.h").read_text(encoding="utf-8")
        self.version = re.findall(r'#define REDLOCK_VERSION "(.*)"', header)[0]

    def export_sources(self) -> None:
        for name in "CMakeLists.txt", "LICENSE":
            copy(self, name, self._checkout(), self.export_sources_folder, excludes="*/*")
        for name in "include", "lib":
            copy(self, "*", self._checkout() / name, Path(self.export_sources_folder, name))

    def requirements(self) -> None:
        self.requires("hiredis/[>=0.14.1 <2]")
        self.requires("libuv/[>=1.42 <2]")
        if self.options.tls:
            # OpenSSL 4 works too. But Conan takes the newest version in the first range that it
            # sees, and ConanCenter's recipes exclude 4.
            self.requires("openssl/[>=1.1.1 <4]")
        if self.options.testing:
            # The test library contains its Lua under private names, so a consumer may use another.
            self.requires("lua/[~5.1]", visible=False)

    def validate(self) -> None:
        if self.settings.os not in ("Linux", "Macos"):
            raise ConanInvalidConfiguration(
                f"redlock supports Linux and macOS, but not {self.settings.os}."
            )

    def validate_build(self) -> None:
        # Not in validate(), since consumers of the C API may have any standard.
        check_min_cppstd(self, 20)

    def layout(self) -> None:
        cmake_layout(self)

    def generate(self) -> None:
        toolchain = CMakeToolchain(self)
        toolchain.cache_variables.update(
            REDLOCK_TESTS=False,
            REDLOCK_TOOLS=False,
            REDLOCK_TLS=bool(self.options.tls),
            REDLOCK_TESTING=bool(self.options.testing),
        )
        if "lua" in self.dependencies:
            # The build searches for Lua's files, and would prefer a module in PKG_CONFIG_PATH.
            lua = self.dependencies["lua"].cpp_info
            toolchain.cache_variables.update(
                REDLOCK_LUA_ARCHIVE=f"{lua.libdir}/lib{lua.libs[0]}.a",
                REDLOCK_LUA_INCLUDE_DIR=lua.includedir,
            )
        toolchain.generate()
        CMakeDeps(self).generate()

    def build(self) -> None:
        cmake = CMake(self)
        cmake.configure()
        cmake.build()

    def package(self) -> None:
        CMake(self).install()
        package = Path(self.package_folder)
        copy(self, "LICENSE", self.source_folder, package / "licenses")
        if "lua" in self.dependencies:
            licenses = Path(self.dependencies["lua"].package_folder, "licenses")
            copy(self, "*", licenses, package / "licenses/lua")
        # Conan writes these for each consumer.
        rmdir(self, str(package / "lib/cmake"))
        rmdir(self, str(package / "lib/pkgconfig"))
        if not self.options.shared:
            rm(self, "libredlock-c.*", str(package / "lib"))

    def package_info(self) -> None:
        self.cpp_info.set_property("cmake_config_version_compat", "AnyNewerVersion")
        # By default, the sum of all components would take the library's names.
        self.cpp_info.set_property("cmake_target_name", "redlock::all")
        self.cpp_info.set_property("pkg_config_name", "redlock-all")

        library = self.cpp_info.components["redlock"]
        library.set_property("pkg_config_name", "redlock")
        library.libs = ["redlock"]
        for name, system_libraries in self._libraries().items():
            if name in self.dependencies:
                library.requires.append(f"{name}::{name}")
            elif not self.options.shared:  # the profile has it in [platform_requires]
                library.system_libs += system_libraries
        if self.settings.os == "Linux":
            library.system_libs += ["pthread", "m"]

        c_api = self.cpp_info.components["c"]
        c_api.requires = ["redlock"]
        if self.options.shared:
            c_api.libs = ["redlock-c"]
        else:  # the static library contains the C API, and a C compiler may link it
            library.system_libs.append(stdcpp_library(self))

        if self.options.testing:
            testing = self.cpp_info.components["testing"]
            testing.libs = ["redlock-testing"]
            testing.requires = ["redlock"]
