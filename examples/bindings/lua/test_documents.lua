-- JSON documents and ranked search: tests that test_blitzdb.lua loads and runs with its own.
local tests, equal, raises, text = ...
local ffi = require "ffi"
local blitzdb = require "blitzdb"
local null, array = blitzdb.null, blitzdb.array

local SHOP = {
  name = 'café "\0"', open = true, owner = null, big = 9223372036854775808ULL, items = { { n = 1 }, { n = 2.5 }, { n = "x" } },
  none = array(), [""] = {},
}
local SHOP_TEXT = [[{"":{},"big":9223372036854775808,"items":[{"n":1},{"n":2.5},{"n":"x"}],"name":"café \"\u0000\"",]]
  .. [["none":[],"open":true,"owner":null}]]
local BOOKS = {
  { title = "Walking home", text = "a dog", year = 1990, tags = { "pets", "travel" }, v = { 0, 0 } },
  { title = "Dogs", text = "she walked home", year = 2000, tags = { "pets" }, v = { 3, 4 } },
  { title = "Walk", text = "left out by the filter", year = 1800, v = { 0, 1 } },
}
local FIELDS = {
  title = { kind = "text", source = "$.title", weight = 5 }, text = { kind = "text", source = "$.text" },
  year = { kind = "number", source = "$.year" }, tag = { kind = "word", source = "$.tags[*]" },
  v = { kind = "vector", source = "$.v", dimensions = 2, format = "l2", approximate = true },
}

local function on_shop(name, run)
  tests[name] = function()
    local db = blitzdb.open()
    db:as_json("shop"):set("$", SHOP)
    run(db, db:as_json "shop")
    db:close()
  end
end

local function says(pattern, ...)
  local problem = tostring(raises(nil, ...))
  assert(problem:find(pattern), problem)
end

on_shop("JSON reads", function(db, shop)
  db:as_json("copy"):set("$", shop:get())
  equal(text(shop:get_text(), db:as_json("copy"):get_text(), db:type_of "shop"), text(SHOP_TEXT, SHOP_TEXT, "ReJSON-RL"))
  equal(text(shop:get "$.owner" == null, shop:get "$.no", shop:get_all "$..n", shop:names "$.items[*]"), "true nil {1 2.5 x} {n}")
  equal(text(shop:length "$.items", shop:length "$.no", shop:type "$.big", db:as_json("no"):get()), "3 nil integer nil")
  equal(text(shop:find("$.items", { n = 2.5 }), shop:find("$.items", 9)), "2 nil")
end)

on_shop("JSON writes", function(db, shop)
  equal(text(shop:increment "$..n", shop:multiply("$.items[1].n", 2), shop:get_all "$..n"), "2 7 {2 7 x}")
  equal(text(shop:toggle "$.open", shop:get "$.open", shop:toggle "$.open", shop:concat("$..n", "y")), "false false true 2")
  equal(text(shop:set("$.a", array(), { only = "new" }), shop:set("$.a", 1, { only = "new" }), shop:pop_text "$.a"), "true false nil")
  equal(text(shop:append("$.a", 1, "b"), shop:insert("$.a", 1, false, { 2 }), shop:trim("$.a", 2, -1)), "2 4 3")
  equal(text(shop:pop_text "$.a", shop:pop_text("$.a", 1), shop:clear "$.a", shop:delete "$..n"), '"b" [2] 1 3')
  shop:merge("$", { name = null, owner = null, items = null, big = null, none = null })
  equal(text(shop:get_text(), shop:delete(), db:exists "shop"), '{"":{},"open":true,"a":[]} 1 false')
end)

on_shop("JSON refusals change nothing", function(db, shop)
  local circle = {}
  circle[1] = circle
  says("at offset", shop.get, shop, "$[")
  says("at offset", shop.set, shop, "$", 0 / 0)
  says("JSON string", shop.increment, shop, "$.name")
  says("JSON boolean", shop.length, shop, "$.open")
  says("contains itself", shop.set, shop, "$", circle)
  says("must be a list", shop.set, shop, "$", { 1, name = 2 })
  says("no value for nil", shop.set, shop, "$", { 1, nil, 3 })
  raises("CONDITION_FAILED", shop.set, shop, "$.no.deeper", 1)
  raises("NOT_FOUND", shop.set, db:as_json "no", "$.a", 1)
  equal(shop:get_text(), SHOP_TEXT)
end)

on_shop("JSON on other handles", function(db, shop)
  local view = db:read_view()
  db:batch(function(batch)
    batch:as_json("shop"):set("$.a", { 1 })
    batch:as_json("shop"):append("$.a", 2)
    raises("INVALID", shop.pop_text, batch:as_json "shop", "$.a")
  end)
  says("2", db.transaction, db, { "shop" }, function(step) error(step:as_json("shop"):pop_text "$.a", 0) end)
  equal(text(shop:get "$.a", view:as_json("shop"):get_text()), text({ 1, 2 }, SHOP_TEXT))
  view:close()
end)

on_shop("ranked search", function(db)
  for number, book in ipairs(BOOKS) do db:as_json(tostring(number)):set("$", book) end
  db:create_index("books", FIELDS, { json = true, language = "english", filter = "@year > 1900" })
  local function found(where, options)
    local all = {}
    options = options or {}
    options.where = where
    for i, row in ipairs(db:query("books", options)) do all[i] = row.key .. (#row > 0 and text(row) or "") end
    return table.concat(all)
  end
  local in_title, in_text = { field = "title", equal = "dog" }, { field = "text", equal = "dog", weight = 9 }
  equal(text(found "walk", found "dog", found { any = { in_title, in_text } }, found { optional = { in_title } }), "12 21 12 21")
  equal(text(found("dog", { verbatim = true }), found { field = "title", equal = "dog", verbatim = true }), "1 ")
  equal(text(found { field = "title", fuzzy = "dix" }, found { field = "title", fuzzy = "dix", edits = 3 }), " 2")
  equal(text(found { field = "text", pattern = "*lk?d" }, found { field = "tag", equal = "travel" }), "2 1")
  equal(found("dog", { columns = { { kind = "score" } }, scorer = "dismax" }), "2{5}1{1}")
  local columns = { { kind = "highlight", field = "title" }, "$.year" }
  equal(text(found(in_title, { columns = columns }), found(in_title, { columns = columns, highlight = { "[", "]" } })),
    "2{<b>Dogs</b> 2000} 2{[Dogs] 2000}")
  local near, distance = ffi.string(ffi.new("float[2]", 3, 3), 8), { { kind = "distance", field = "v" } }
  equal(found(nil, { near = near, near_field = "v", nearest = 5, columns = distance, exact = true, breadth = 100 }), "2{1}1{18}")
  equal(found(nil, { near = near, near_field = "v", nearest = 5, columns = distance, keys = { "1", "9" } }), "1{18}")
  equal(found("dog", { keys = {} }), "")
  says("no such scorer", found, "dog", { scorer = "best" })
  raises("UNSUPPORTED", db.create_index, db, "other", FIELDS, { json = true, language = "klingon" })
end)
