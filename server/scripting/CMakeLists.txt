# Scripts and functions. These files know no Lua, and are in every server.
target_sources(blitzdb_server_core PRIVATE script_cache.c function_store.c scripts.c)
if(NOT BLITZDB_HAS_LUA)
    target_sources(blitzdb_server_core PRIVATE absent.c)
    return()
endif()

# The interpreter.
set(sources
    interpreter.c
    readonly_proxy.c
    values.c
    compile.c
    standard/base.c
    standard/table.c
    standard/math.c
    standard/pattern.c
    standard/string.c
    standard/redis.c
    globals.c
    invoke.c
    eval.c)

# The libraries that scripts have beside Lua's own.
foreach(name bit.c cjson.c cmsgpack.c coding.c json_decode.c json_encode.c struct.c)
    list(APPEND sources libraries/${name})
endforeach()

# Functions.
list(APPEND sources function_library.c functions.c)

target_sources(blitzdb_server_core PRIVATE ${sources})
target_link_libraries(blitzdb_server_core PUBLIC PkgConfig::lua)
# An error of Lua unwinds through these files as an exception does.
set_property(SOURCE ${sources} TARGET_DIRECTORY blitzdb_server_core PROPERTY COMPILE_OPTIONS -fexceptions)
