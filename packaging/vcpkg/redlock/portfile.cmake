# An overlay port of the library and the C API, built from the checkout that contains it.
get_filename_component(SOURCE_PATH "${CMAKE_CURRENT_LIST_DIR}/../../.." ABSOLUTE)

vcpkg_check_features(OUT_FEATURE_OPTIONS features FEATURES tls REDLOCK_TLS)
vcpkg_cmake_configure(SOURCE_PATH "${SOURCE_PATH}"
  OPTIONS ${features} -DREDLOCK_TESTS=OFF -DREDLOCK_TOOLS=OFF)
vcpkg_cmake_install()

# This moves the package to share/redlock, and repairs only the files that CMake has generated.
vcpkg_cmake_config_fixup(CONFIG_PATH lib/cmake/redlock)
vcpkg_replace_string("${CURRENT_PACKAGES_DIR}/share/redlock/redlockC.cmake" "/../../" "/../../lib/")
vcpkg_fixup_pkgconfig()

file(REMOVE_RECURSE "${CURRENT_PACKAGES_DIR}/debug/include" "${CURRENT_PACKAGES_DIR}/debug/share")
vcpkg_install_copyright(FILE_LIST "${SOURCE_PATH}/LICENSE")
