# Scripts and functions. These files do not use Lua, and are part of every build.
target_sources(blitzdb_server_core PRIVATE script_cache.c function_store.c scripts.c)
if(NOT BLITZDB_HAS_LUA)
    target_sources(blitzdb_server_core PRIVATE absent.c)
    return()
endif()

# The interpreter.
set(sources
    interpreter.c
    number_text.c
    readonly_proxy.c
    values.c
    sort.c
    source_text.c
    compile.c
    closure_cache.c
    standard/base.c
    standard/table.c
    standard/math.c
    standard/pattern.c
    standard/string.c
    standard/redis.c
    globals.c
    direct_globals.c
    long_scripts.c
    invoke.c
    eval.c)

# The libraries that Redis adds to the standard ones of Lua.
foreach(name bit.c cjson.c cmsgpack.c coding.c json_decode.c json_encode.c struct.c)
    list(APPEND sources libraries/${name})
endforeach()

# Functions.
list(APPEND sources function_library.c functions.c)

target_sources(blitzdb_server_core PRIVATE ${sources})
target_link_libraries(blitzdb_server_core PUBLIC PkgConfig::lua)
# A Lua error unwinds through these files like a C++ exception.
set_property(SOURCE ${sources} TARGET_DIRECTORY blitzdb_server_core PROPERTY COMPILE_OPTIONS -fexceptions)
