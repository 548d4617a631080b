"""Links and runs a program with each target of the package. None needs a server."""

from conan import ConanFile
from conan.tools.build import can_run
from conan.tools.cmake import CMake, cmake_layout


class RedlockTest(ConanFile):  # type: ignore[misc]
    settings = "os", "arch", "compiler", "build_type"
    generators = "CMakeDeps", "CMakeToolchain"

    def requirements(self) -> None:
        self.requires(self.tested_reference_str)

    def layout(self) -> None:
        cmake_layout(self)

    def build(self) -> None:
        cmake = CMake(self)
        cmake.configure()
        cmake.build()

    def test(self) -> None:
        if not can_run(self):
            return
        programs = ["with_cpp", "with_c"]
        if self.dependencies["redlock"].options.testing:
            programs.append("with_testing")
        for program in programs:
            self.run(f"./{program}", cwd=self.build_folder, env="conanrun")
