# The code that the tests share: the simulated disk, the model, temporary directories, random operations, power
# failures.
set(support_sources
    linear.c
    linear_caller.c
    linear_calls.c
    linear_simulation.c
    mem_env.c
    mem_env_crash.c
    mem_env_disk.c
    mem_env_fault.c
    mem_env_fs.c
    mem_env_image.c
    mem_env_mapping.c
    mem_env_mutant.c
    model.c
    model_rows.c
    operation.c
    operation_elements.c
    operation_json.c
    operation_model.c
    operation_random.c
    operation_rows.c
    operation_streams.c
    power_directory.c
    power_look.c
    power_run.c
    power_spec.c
    tmpdir.c)
add_library(blitzdb_test_support STATIC ${support_sources})
# crash/sync_mutants compiles these sources again, against the shared library.
list(TRANSFORM support_sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
set(support_sources ${support_sources} PARENT_SCOPE)
target_include_directories(blitzdb_test_support PUBLIC . ${PROJECT_SOURCE_DIR}/lib)
target_compile_definitions(
    blitzdb_test_support PUBLIC $<$<BOOL:${BLITZDB_CHECK_INVARIANTS}>:BZD_CHECK_INVARIANTS>)
target_link_libraries(blitzdb_test_support PUBLIC blitzdb_static PRIVATE blitzdb_warnings)

# The tests that need kernel.c, old_kernel.c or qemu_exec.c compile them themselves, because these files replace
# functions of the C library. The same goes for forced_compression.c, which wraps functions of BlitzDB.

if(with_criterion)
    add_library(blitzdb_assert_values STATIC assert_values.c no_certificates.c)
    target_link_options(blitzdb_assert_values INTERFACE
                        LINKER:--undefined=mbedtls_x509_crt_parse_file,--export-dynamic-symbol=mbedtls_x509_crt_parse_file)
    target_compile_options(
        blitzdb_assert_values INTERFACE -include ${CMAKE_CURRENT_SOURCE_DIR}/assert_values.h)
    target_link_libraries(
        blitzdb_assert_values
        PUBLIC PkgConfig::criterion blitzdb_static
        PRIVATE blitzdb_warnings)
endif()
