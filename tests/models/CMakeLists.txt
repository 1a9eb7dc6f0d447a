# Spin checks models of the locks, the log and snapshots. The models do not depend on how the library is built.
if(sanitizer_at EQUAL -1)
    blitzdb_add_script(model 900 spin sh ${CMAKE_CURRENT_SOURCE_DIR}/run.sh ${CMAKE_C_COMPILER} 4)
endif()
