--[[ JSON documents, whose parts are read and changed by path. They use the helpers of collections.lua.

Objects and arrays are tables, and null is `blitzdb.null`. An empty table is an object unless blitzdb.array() has
marked it. A path is a JSONPath, such as "$.items[0].price"; the default is the root, "$". Indexes count from 0 inside
a path, but from 1 in arguments and results.

A write changes every match of the path to whose kind it applies. A method returns the result for the first of those,
or nil if the path matches nothing. It raises WRONG_TYPE if all matches have another kind.
]]
local ffi = require "ffi"
require "blitzdb.declarations"
local terms = require "blitzdb.terms"

local INVALID, WRONG_TYPE = -4, -21
local DEPTH_MAX = 128 -- BLITZDB_JSON_DEPTH_MAX
local JSON_OPERATIONS = { lengths = 1, children = 2, walk = 3, texts = 4, find = 6, set = 16, merge = 17, delete = 18,
  clear = 19, toggle = 20, increment = 21, multiply = 22, concat = 23, append = 24, insert = 25, pop = 26, trim = 27 }
local KINDS = { [0] = "null", "boolean", "integer", "unsigned", "number", "string", "array", "object" }

local json = { null = setmetatable({}, { __tostring = function() return "null" end }) }
local Array = {}

-- Marks a table as an array, which matters if it is empty.
function json.array(items)
  return setmetatable(items or {}, Array)
end

local function quoted(text)
  return '"' .. text:gsub('[%c"\\]', function(one) return ("\\u%04x"):format(one:byte()) end) .. '"'
end

local function encode(value, depth)
  if value == json.null or type(value) == "boolean" then return tostring(value) end
  if type(value) == "string" then return quoted(value) end
  -- As an integer, such a number would be read back as int64_t, whose arithmetic differs.
  if type(value) == "number" and math.abs(value) > 2 ^ 53 and math.abs(value) < 2 ^ 63 then return ("%.16e"):format(value) end
  if type(value) == "number" or type(value) == "cdata" then return terms.number_as_text(value) end
  if type(value) ~= "table" then error("JSON has no value for " .. type(value), 0) end
  if depth >= DEPTH_MAX then error("a table is nested too deeply, or contains itself", 0) end
  local parts, is_array = {}, getmetatable(value) == Array or value[1] ~= nil
  for name, item in pairs(value) do
    if type(name) ~= (is_array and "number" or "string") then error("a table must be a list, or have only strings as keys", 0) end
    parts[#parts + 1] = is_array and encode(value[#parts + 1], depth + 1) or quoted(name) .. ":" .. encode(item, depth + 1)
  end
  if is_array then return "[" .. table.concat(parts, ",") .. "]" end
  table.sort(parts) -- the same document in every run
  return "{" .. table.concat(parts, ",") .. "}"
end

-- Returns the next packed value, or nil; see blitzdb_pack_json_value().
local function next_match(shown)
  local name, _, kind, is_skipped = shown()
  if name == nil then return nil end
  local data, bits, number, result = shown()
  local integer = ffi.new("int64_t[1]")
  ffi.copy(integer, bits, #bits)
  return { name = name, kind = KINDS[kind], is_skipped = is_skipped ~= 0, data = data, integer = integer[0], number = number, result = result }
end

-- Returns the Lua value of a match. The children of an array or an object follow it in `shown`.
local function decode(match, shown)
  local kind = match.kind
  if kind == "boolean" then return match.integer ~= 0 end
  if kind == "array" or kind == "object" then
    local made = kind == "array" and json.array() or {}
    for i = 1, match.result do
      local child = next_match(shown)
      made[kind == "array" and i or child.name] = decode(child, shown)
    end
    return made
  end
  return kind == "integer" and terms.exact(match.integer) or kind == "unsigned" and ffi.cast("uint64_t", match.integer)
    or kind == "number" and match.number or kind == "string" and match.data or json.null
end

local function encode_all(...)
  local texts = {}
  for i = 1, select("#", ...) do texts[i] = encode(select(i, ...), 0) end
  return texts
end

local new_requests = terms.array_of "blitzdb_json_request"

function json.make_class(parts)
  -- Returns the library, the status and the packed values of an operation. A batch refuses what only returns data.
  local function perform(self, name, path, texts, it)
    it = it or {}
    it.struct_size, it.operation, it.path = ffi.sizeof("blitzdb_json_request"), JSON_OPERATIONS[name], terms.bytes(path or "$")
    it.path_size, it.count, it.values = #it.path, parts.names(texts or {})
    local request, problem, lib, handle = new_requests { it }, ffi.new("blitzdb_json_error"), self.holder:enter()
    local writes, is_batch = it.operation >= JSON_OPERATIONS.set, self.holder.what == "batch"
    if is_batch and (not writes or name == "pop") then terms.refuse(terms.BATCH_READS) end
    local status, shown = terms.shown_by(lib, handle, function(user)
      return terms.holding(it, writes and lib.blitzdb_json_update or lib.blitzdb_json_read, handle, self.key, #self.key, request,
        not is_batch and lib.blitzdb_pack_json_value or nil, user, problem)
    end)
    if status == INVALID and problem.problem ~= 0 then
      terms.fail(lib, status, { text = ("%s at offset %d"):format(ffi.string(problem.message), tonumber(problem.offset)) })
    end
    return lib, status, shown
  end

  local function run(...)
    local lib, status, shown = perform(...)
    terms.found(lib, status)
    return shown
  end

  local function refuse_kind(self, name, match)
    terms.fail(self.holder.core.lib, WRONG_TYPE, { text = ("%s does not apply to a JSON %s"):format(name, match.kind) })
  end

  -- Returns the first match that was not skipped, or an empty table if there is no match.
  local function first(self, name, ...)
    local skipped
    for match in next_match, run(self, name, ...) do
      if not match.is_skipped then return match end
      skipped = skipped or match
    end
    return skipped and refuse_kind(self, name, skipped) or {}
  end

  local Document = {}

  -- Returns the first value that the path matches, or nil.
  function Document:get(path)
    local shown = run(self, "walk", path)
    local match = next_match(shown)
    return match and decode(match, shown)
  end

  function Document:get_all(path)
    local values, shown = {}, run(self, "walk", path)
    for match in next_match, shown do values[#values + 1] = decode(match, shown) end
    return values
  end

  -- Works like get(), but returns JSON text, which keeps the order of the members.
  function Document:get_text(path)
    return first(self, "texts", path).data
  end

  -- Stores the document ("$"), replaces values or adds a member. Returns false if the option `only`, which is "new" or
  -- "existing", has prevented that.
  function Document:set(path, value, options)
    return self:set_text(path, encode(value, 0), options)
  end

  function Document:set_text(path, text, options)
    local flags = parts.conditions(options)
    local lib, status = perform(self, "set", path, { terms.bytes(text) }, { flags = flags })
    if flags == 0 then terms.check(lib, status) end
    return terms.took_place(lib, status)
  end

  -- Applies a merge patch (RFC 7396), in which null removes a member.
  function Document:merge(path, patch)
    terms.check(perform(self, "merge", path, encode_all(patch)))
  end

  -- delete() removes values. clear() empties arrays and objects, and sets numbers to 0. Both return how many changed.
  for _, name in ipairs { "delete", "clear" } do
    Document[name] = function(self, path)
      local count = 0
      for match in next_match, run(self, name, path) do count = count + (match.is_skipped and 0 or 1) end
      return count
    end
  end

  -- increment(path, delta), multiply(path, factor) and toggle(path) return the new value.
  for name, default in pairs { increment = { 1 }, multiply = {}, toggle = {} } do
    Document[name] = function(self, path, operand)
      local match = first(self, name, path, encode_all(unpack(operand ~= nil and { operand } or default)))
      return match.kind and decode(match)
    end
  end

  -- concat(path, text) returns the new size of a string, and append(path, ...) the new length of an array.
  for _, name in ipairs { "concat", "append" } do
    Document[name] = function(self, path, ...) return first(self, name, path, encode_all(...)).result end
  end

  -- Inserts before an index of an array, and returns its new length.
  function Document:insert(path, index, ...)
    return first(self, "insert", path, encode_all(...), { start = parts.position(index) }).result
  end

  -- Keeps the elements of an array from `from` to `to`, inclusive, and returns its new length.
  function Document:trim(path, from, to)
    return first(self, "trim", path, nil, { start = parts.position(from), stop = parts.position(to) }).result
  end

  -- Removes the element of an array that is nearest to the index, by default the last. Returns it as JSON text, or nil.
  function Document:pop_text(path, index)
    local text = first(self, "pop", path, nil, { start = parts.position(index or -1) }).data
    return text ~= "" and text or nil
  end

  -- Returns the first index of a value in an array, or nil.
  function Document:find(path, value)
    local index = first(self, "find", path, encode_all(value)).result or -1
    return index >= 0 and index + 1 or nil
  end

  -- Returns the number of children of the first match, or the bytes of a string.
  function Document:length(path)
    local match = first(self, "lengths", path)
    if match.kind and match.kind ~= "string" and match.kind ~= "array" and match.kind ~= "object" then refuse_kind(self, "length", match) end
    return match.result
  end

  -- Returns the names of the members of the first match, which must be an object.
  function Document:names(path)
    local names, shown = {}, run(self, "children", path)
    local match = next_match(shown)
    if match == nil then return nil end
    if match.kind ~= "object" then refuse_kind(self, "names", match) end
    for i = 1, match.result do names[i] = next_match(shown).name end
    return names
  end

  -- Returns "null", "boolean", "integer", "number", "string", "array" or "object".
  function Document:type(path)
    local kind = first(self, "lengths", path).kind
    return kind == "unsigned" and "integer" or kind
  end

  return Document
end

return json
