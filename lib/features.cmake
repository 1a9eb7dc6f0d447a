# Keeps the list of optional features, and prints it at the end of the configuration.

option(BLITZDB_REQUIRE_FEATURES "Stop with an error if a feature lacks its package and was not switched off" OFF)

# blitzdb_add_feature(<name> <purpose> FOUND <boolean> PACKAGES <text> [OPTION <variable>]) adds a row to the table.
# PACKAGES names the Debian packages that the feature needs. OPTION names the option that switches it off.
function(blitzdb_add_feature name purpose)
    cmake_parse_arguments(PARSE_ARGV 2 feature "" "FOUND;PACKAGES;OPTION" "")
    if(feature_OPTION AND NOT "${${feature_OPTION}}")
        set(state off)
        set(remedy " (${feature_OPTION} is OFF)")
    elseif(feature_FOUND)
        set(state yes)
        set(remedy "")
    else()
        set(state MISSING)
        set(remedy ": install ${feature_PACKAGES}")
        set_property(GLOBAL APPEND_STRING PROPERTY blitzdb_missing_features "\n  ${name} needs ${feature_PACKAGES}")
    endif()
    string(SUBSTRING "${name}              " 0 14 name)
    string(SUBSTRING "${state}         " 0 9 state)
    set_property(GLOBAL APPEND_STRING PROPERTY blitzdb_feature_table "\n  ${name}${state}${purpose}${remedy}")
endfunction()

# Prints the table and writes it to features.txt in the build folder, where examples/quickstart.sh reads it.
function(blitzdb_report_features)
    get_property(table GLOBAL PROPERTY blitzdb_feature_table)
    get_property(missing GLOBAL PROPERTY blitzdb_missing_features)
    if(NOT table)
        return()
    endif()
    file(WRITE ${PROJECT_BINARY_DIR}/features.txt "Features of BlitzDB ${PROJECT_VERSION}:${table}\n")
    message(STATUS "Features of BlitzDB ${PROJECT_VERSION}:${table}")
    if(missing AND BLITZDB_REQUIRE_FEATURES)
        message(FATAL_ERROR "BLITZDB_REQUIRE_FEATURES is ON, and these features lack their packages:${missing}\n"
                            "Install the packages, or configure with -DBLITZDB_REQUIRE_FEATURES=OFF.")
    endif()
endfunction()
