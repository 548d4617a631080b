# The Asio adapter. These tests take long to compile, so only the target `matrix` builds them.
set_directory_properties(PROPERTIES EXCLUDE_FROM_ALL ON)

foreach(name asio boost_asio)
  redlock_test(matrix_${name} SOURCES asio_contract_test.cc LINK live_fixture asio_coroutines
    LABEL matrix)
  redlock_tsan_options(TESTS matrix_${name})
endforeach()
target_compile_definitions(matrix_boost_asio PRIVATE REDLOCK_TEST_BOOST)
