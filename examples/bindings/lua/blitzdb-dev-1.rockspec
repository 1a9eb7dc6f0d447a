rockspec_format = "3.0"
package = "blitzdb"
version = "dev-1"
source = { url = "git+file://." } -- luarocks make takes what is beside this file
description = {
  summary = "BlitzDB, an in-memory key-value database with a log, in a LuaJIT process",
  license = "MIT",
}
dependencies = { "lua == 5.1" } -- LuaJIT's
build = {
  type = "builtin",
  modules = {
    blitzdb = "blitzdb.lua",
    ["blitzdb.bitmap"] = "blitzdb/bitmap.lua",
    ["blitzdb.collections"] = "blitzdb/collections.lua",
    ["blitzdb.declarations"] = "blitzdb/declarations.lua",
    ["blitzdb.geo"] = "blitzdb/geo.lua",
    ["blitzdb.hyperloglog"] = "blitzdb/hyperloglog.lua",
    ["blitzdb.json"] = "blitzdb/json.lua",
    ["blitzdb.keys"] = "blitzdb/keys.lua",
    ["blitzdb.queries"] = "blitzdb/queries.lua",
    ["blitzdb.read_view"] = "blitzdb/read_view.lua",
    ["blitzdb.streams"] = "blitzdb/streams.lua",
    ["blitzdb.terms"] = "blitzdb/terms.lua",
    ["blitzdb.values"] = "blitzdb/values.lua",
    ["blitzdb.waits"] = "blitzdb/waits.lua",
  },
}
