-- The methods of a database for ordered keys, secondary indexes and queries.
local ffi = require "ffi"
local Holder = require "blitzdb.collections"
local terms = require "blitzdb.terms"
local bytes, in_range, number_of, option_names = terms.bytes, terms.in_range, terms.number_of, terms.option_names
local checked, of_type, flags_of, shown_by = terms.checked, terms.of_type, terms.flags_of, terms.shown_by

local OK, CONDITION_FAILED = 0, -2
local TYPE_STRING, TYPE_HASH, TYPE_JSON = 1, 2, 7
local WALK_STEP = 256 -- keys for each step of an iteration

local KEY_FLAGS = { reverse = 1, without_low = 2, without_high = 4, with_values = 8 }
local FIELD_KINDS = { word = 1, number = 2, text = 3, point = 4, vector = 5 }
local FIELD_FLAGS = { unique = 1, ignore_case = 2, unsorted = 4, no_stem = 8, index_empty = 16, approximate = 32,
  float16 = 64, bfloat16 = 128, float64 = 256 }
local FORMATS = { signed = 1, unsigned = 2, floating = 3 }
local METRICS = { l2 = 1, inner = 2, cosine = 3 }
local INDEX_FLAGS = { background = 1, replace = 2, skip_existing = 4 }
local DATUM_KINDS = { integer = 1, unsigned = 2, real = 3, bytes = 4 }
local TESTS = { equal = 1, range = 2, prefix = 3, within = 4, present = 5, ["and"] = 6, ["or"] = 7, ["not"] = 8,
  fuzzy = 9, pattern = 10, optional = 11, weight = 12 }
local FILTER_FLAGS = { above = 1, below = 2, verbatim = 4 }
local QUERY_FLAGS = { ranked = 2, exact = 4 }
local SEARCH_FLAGS = { verbatim = 4 }
local SCORERS = { bm25 = 0, ["bm25-tanh"] = 1, ["bm25-norm"] = 2, tfidf = 3, ["tfidf-docnorm"] = 4, dismax = 5, constant = 6 }
local COLUMN_KINDS = { field = 0, value = 1, distance = 2, group = 3, count = 4, sum = 5, min = 6, max = 7, avg = 8, tag = 9,
  score = 10, highlight = 11, least = 6, greatest = 7, mean = 8 } -- the last three are the names in 0.1.1
local JOINS = { all = TESTS["and"], any = TESTS["or"], none = TESTS["not"], optional = TESTS.optional }
local KIND_NAMES = {}
for name, number in pairs(FIELD_KINDS) do KIND_NAMES[number] = name end

local RANGE_OPTIONS = option_names "prefix low high after without_low without_high reverse limit keys_only"
local FIELD_OPTIONS = option_names [[kind offset size format unique ignore_case unsorted separator source weight no_stem
  index_empty dimensions approximate float16 bfloat16 float64]]
local INDEX_OPTIONS = option_names "prefixes replace background json language filter skip_existing"
local COLUMN_OPTIONS = option_names "kind field order"
local QUERY_OPTIONS = option_names [[where columns offset limit total near near_field nearest timeout_ms effort parameters
  dialect verbatim scorer highlight exact breadth keys]]

-- Converts a list with convert(), and returns an array of structures, their number and the tables of their members. The
-- array points into those tables, so keep them in the table of the parent structure. The FFI ignores names there that
-- are not members.
local function linked(name, list, convert)
  local rows = {}
  for i in pairs(of_type("table", list)) do
    if type(i) ~= "number" then error("a list is needed, not a table with " .. tostring(i), 3) end
  end
  for i = 1, table.maxn(list) do rows[i] = convert and convert(list[i]) or list[i] end
  return ffi.new(name .. "[?]", #rows, rows), #rows, rows
end

-- Calls a function of the library with the handle, followed by a structure with these members.
local function call_with(call, handle, name, members, ...)
  return terms.holding(members, call, handle, terms.structure(name, members), ...)
end

local function name_of(name)
  if name ~= nil and bytes(name):find("%z") then error("a name has no zero", 3) end
  return name
end

local function slice(data)
  if type(data) == "table" and #data == 2 then data = ffi.string(ffi.new("double[2]", data), 16) end -- a point
  return { data = bytes(data), size = #data }
end

local function datum_of(given)
  if given == nil then return nil end
  if type(given) == "number" then return { kind = DATUM_KINDS.real, real = given } end
  if ffi.istype("int64_t", given) then return { kind = DATUM_KINDS.integer, integer = given } end
  if ffi.istype("uint64_t", given) then return { kind = DATUM_KINDS.unsigned, integer = given } end
  return { kind = DATUM_KINDS.bytes, bytes = slice(given) }
end

-- Returns the operator of a filter, and the names of the members that hold its value and its upper bound.
local function test_of(it)
  if it.within then return "within", "near", "within" end
  if it.fuzzy then return "fuzzy", "fuzzy", "edits" end
  if it.min or it.above or it.max or it.below then return "range", it.above and "above" or "min", it.below and "below" or "max" end
  local test = it.prefix and "prefix" or it.pattern and "pattern" or it.present and "present" or "equal"
  return test, test
end

local function filter_of(it)
  if it.weight then
    local rest = {}
    for name, value in pairs(it) do rest[name] = value end
    rest.weight = nil
    local parts, count, rows = linked("blitzdb_filter", { rest }, filter_of)
    return { test = TESTS.weight, value = datum_of(it.weight), parts = parts, part_count = count, part_rows = rows }
  end
  for name, test in pairs(JOINS) do
    if it[name] then
      local parts, count, rows = linked("blitzdb_filter", checked(it, option_names(name))[name], filter_of)
      return { test = test, parts = parts, part_count = count, part_rows = rows }
    end
  end
  local test, value, upper = test_of(it)
  checked(it, option_names(("field %s %s"):format(value, test == "equal" and "verbatim" or upper or "")))
  local bound = test == "fuzzy" and ffi.new("int64_t", in_range("edits", it.edits or 1, "int64_t")) or it[upper]
  return {
    test = TESTS[test], flags = flags_of(FILTER_FLAGS, it), field = name_of(it.field),
    value = test ~= "present" and datum_of(it[value]) or nil, upper = datum_of(bound),
  }
end

local function field_of(name, given)
  local it = type(given) == "string" and { kind = given } or checked(given, FIELD_OPTIONS)
  if it.separator and #bytes(it.separator) > 1 then error("a separator is one byte", 3) end
  local size = it.size or (it.dimensions or 0) * (it.float64 and 8 or (it.float16 or it.bfloat16) and 2 or 4)
  return {
    name = name_of(name), kind = number_of(FIELD_KINDS, it.kind, "kind"), flags = flags_of(FIELD_FLAGS, it),
    format = number_of(it.kind == "vector" and METRICS or FORMATS, it.format, "format"),
    offset = it.offset and in_range("offset", it.offset, "uint32_t"), size = in_range("size", size, "uint32_t"),
    separator = it.separator and it.separator:byte(), source = name_of(it.source), weight = it.weight or 1,
  }
end

local function column_of(given)
  local it = type(given) == "string" and { field = given } or checked(given, COLUMN_OPTIONS)
  local order = in_range("order", it.order or 0, "int32_t")
  return { field = name_of(it.field), kind = number_of(COLUMN_KINDS, it.kind, "kind"), order = order }
end

local function query_of(index, options)
  local it = {
    index = name_of(index), near = options.near and slice(options.near), near_field = name_of(options.near_field),
    timeout_ms = in_range("timeout_ms", options.timeout_ms or 0, "uint32_t"), error = ffi.new("blitzdb_error"),
    total_out = options.total and ffi.new("uint64_t[1]") or nil,
  }
  if type(options.where) ~= "string" and (options.parameters or options.dialect or options.verbatim) then
    error("parameters, dialect and verbatim are for a query that is given as text", 3)
  end
  if options.where and type(options.where) ~= "string" then
    it.filter_row = filter_of(options.where)
    it.filter = ffi.new("blitzdb_filter", it.filter_row)
  end
  it.columns, it.column_count, it.column_rows = linked("blitzdb_column", options.columns or {}, column_of)
  if options.keys then it.keys, it.key_count, it.key_rows = linked("blitzdb_bytes", options.keys, slice) end
  for _, name in ipairs { "offset", "limit", "nearest", "effort" } do it[name] = in_range(name, options[name] or 0, "uint64_t") end
  return it
end

-- Adds the members that concern scores, highlighting and approximate vectors to the table of a query.
local function add_ranking(it, options)
  local marks = of_type("table", options.highlight or { "<b>", "</b>" })
  it.flags = flags_of(QUERY_FLAGS, { ranked = true, exact = options.exact })
  it.scorer, it.breadth = number_of(SCORERS, options.scorer, "scorer"), in_range("breadth", options.breadth or 0, "uint32_t")
  it.highlight = { slice(bytes(marks[1])), slice(bytes(marks[2])) }
  return it
end

-- Returns a blitzdb_search_options, and stores what it points to in the table of the query.
local function text_options_of(it, options)
  local rows = {}
  for name, value in pairs(options.parameters or {}) do
    rows[#rows + 1] = { name = slice(name), value = slice(terms.number_as_text(value)) }
  end
  it.parameters, it.parameter_count, it.parameter_rows = linked("blitzdb_search_parameter", rows)
  return terms.structure("blitzdb_search_options", {
    parameters = it.parameters, parameter_count = it.parameter_count, dialect = in_range("dialect", options.dialect or 0, "uint32_t"),
    flags = flags_of(SEARCH_FLAGS, options),
  })
end

local function integers(packed)
  local array = ffi.new("int64_t[?]", #packed / 8)
  ffi.copy(array, packed, #packed)
  return array
end

-- Converts the packed value of a column according to its kind; see blitzdb_pack_row().
local function value_of(data, integer, real, kind)
  if kind == DATUM_KINDS.integer then return terms.exact(integers(integer)[0]) end
  if kind == DATUM_KINDS.unsigned then return ffi.cast("uint64_t", integers(integer)[0]) end
  return kind == DATUM_KINDS.real and real or kind == DATUM_KINDS.bytes and data or nil
end

local Queries = setmetatable({}, { __index = Holder })

-- Turns the key order of this keyspace on, or off with false. It is off after every open.
function Queries:keep_order(on)
  local lib, handle = self:enter()
  terms.check(lib, lib.blitzdb_order_set(handle, on == false and 0 or 1))
end

-- Iterates like scan(), but in order, and returns no key twice. A collection has an empty value.
function Queries:ordered(options)
  options = checked(options, RANGE_OPTIONS)
  local range = { flags = flags_of(KEY_FLAGS, options) + (options.keys_only and 0 or KEY_FLAGS.with_values) }
  for _, name in ipairs { "prefix", "low", "high", "after" } do
    if options[name] then range[name], range[name .. "_size"] = bytes(options[name]), #options[name] end
  end
  local limit, seen, status, shown = tonumber(in_range("limit", options.limit or 2 ^ 53, "uint64_t")), 0, nil, nil
  return function()
    if seen == limit then return nil end
    if seen % WALK_STEP == 0 then
      range.limit = math.min(limit - seen, WALK_STEP)
      local lib, handle = self:enter()
      status, shown = shown_by(lib, handle, function(user)
        return call_with(lib.blitzdb_order_scan, handle, "blitzdb_key_range", range, lib.blitzdb_pack_scan_entry, user, nil)
      end)
      terms.check(lib, status)
    end
    local key, value, _, expire_at_ms = shown()
    if key then seen, range.after, range.after_size = seen + 1, key, #key end
    return key, value, expire_at_ms
  end
end

-- Creates and builds an index. Returns false if the name is taken. `fields` maps each name to a kind, or to a table of
-- FIELD_OPTIONS. With the option `json` it covers JSON documents instead of hashes. Text is stemmed in the `language`,
-- which needs libstemmer. `filter` is an expression that a key must satisfy, such as "@age >= 18".
function Queries:create_index(name, fields, options)
  options = checked(options, INDEX_OPTIONS)
  local it, rows = { name = name_of(name), type = options.json and TYPE_JSON or TYPE_HASH, flags = flags_of(INDEX_FLAGS, options) }, {}
  for field, given in pairs(fields) do
    rows[#rows + 1] = field_of(field, given)
    if rows[#rows].offset and not options.json then it.type = TYPE_STRING end
  end
  table.sort(rows, function(one, other) return one.name < other.name end) -- the same declaration in every run
  it.fields, it.field_count, it.field_rows = linked("blitzdb_field", rows)
  it.weights, it.language, it.filter = ffi.new("double[?]", #rows), name_of(options.language), name_of(options.filter)
  for i, row in ipairs(rows) do it.weights[i - 1] = row.weight end
  it.prefixes, it.prefix_count, it.prefix_rows = linked("blitzdb_bytes", options.prefixes or {}, slice)
  local detail, lib, handle = ffi.new("blitzdb_error"), self:enter()
  local status = call_with(lib.blitzdb_index_create, handle, "blitzdb_index", it, detail)
  if status ~= OK and status ~= CONDITION_FAILED then terms.fail(lib, status, detail) end
  return status == OK
end

-- Drops an index and keeps its keys. Returns false if there is no such index.
function Queries:drop_index(name)
  local lib, handle = self:enter()
  return terms.found(lib, lib.blitzdb_index_drop(handle, name_of(name)))
end

-- Returns a table that maps each index to its fields and their kinds, keys, entries, memory_bytes and percent built.
-- Its `failures` say for each field how often the index has met a malformed value.
function Queries:indexes()
  local found, lib, handle = {}, self:enter()
  local status, shown = shown_by(lib, handle, function(user)
    return lib.blitzdb_index_describe(handle, nil, lib.blitzdb_pack_index, user)
  end)
  terms.check(lib, status)
  for name, numbers, count in shown do
    local info = { fields = {}, failures = {} }
    for i, what in ipairs { "keys", "entries", "memory_bytes", "percent" } do info[what] = tonumber(integers(numbers)[i - 1]) end
    for _ = 1, count do
      local field, _, kind, failures = shown()
      info.fields[field], info.failures[field] = KIND_NAMES[kind], failures
    end
    found[name] = info
  end
  return found
end

-- Executes a query on a consistent read view, and returns a list of rows. Each row is a list of its columns with a
-- `key`; the row of a group has no key. With the option `total`, the second result is the number of rows before offset
-- and limit. `where` is a filter, or a text in the language of FT.SEARCH, in which the option `parameters` gives the
-- value of each $name. A search for words returns the best matches first, unless a column or `nearest` gives another order.
function Queries:query(index, options)
  options = checked(options, QUERY_OPTIONS)
  local it = add_ranking(query_of(index, options), options)
  local lib, handle = self:enter()
  local status, shown = shown_by(lib, handle, function(user)
    local text, see = options.where, options.limit ~= 0 and lib.blitzdb_pack_row or nil
    if type(text) ~= "string" then return call_with(lib.blitzdb_query_execute, handle, "blitzdb_query", it, see, user) end
    return call_with(lib.blitzdb_search_run, handle, "blitzdb_query", it, text, #text, text_options_of(it, options), see, user)
  end)
  if status ~= OK then terms.fail(lib, status, it.error) end
  local first_kind = it.column_count > 0 and it.columns[0].kind or COLUMN_KINDS.field
  local rows, has_keys = {}, first_kind < COLUMN_KINDS.group or first_kind > COLUMN_KINDS.tag
  for key in shown do
    local row = { key = has_keys and key or nil }
    for i = 1, it.column_count do row[i] = value_of(shown()) end
    rows[#rows + 1] = row
  end
  return rows, it.total_out and tonumber(it.total_out[0])
end

-- Refuses a join without parts. It is what { all = { nil } } becomes, and every key would pass it.
local function check_joins(filter)
  for name in pairs(JOINS) do
    if filter[name] and #filter[name] == 0 and name ~= "any" then
      error(("delete_where() refuses `%s` without conditions; the filter false deletes all keys"):format(name), 0)
    end
    for _, part in ipairs(filter[name] or {}) do check_joins(part) end
  end
end

-- Deletes the keys of an index that pass a filter, or all of them with false, one by one. Returns their number.
function Queries:delete_where(index, where)
  local it = query_of(index, { where = where ~= false and terms.of_type("table", where) or nil })
  if where then check_joins(where) end
  local count, lib, handle = ffi.new("uint64_t[1]"), self:enter()
  local status = call_with(lib.blitzdb_query_del, handle, "blitzdb_query", it, nil, nil, count)
  if status ~= OK then terms.fail(lib, status, it.error) end
  return tonumber(count[0])
end

Queries.ask = Queries.query -- the name in 0.1.1

return Queries
