--[[ Members of a sorted set that have a position on the earth, built with the helpers of collections.lua.

A point is { longitude, latitude } in degrees, and is stored to about 0.6 metres. A unit is "m", "km", "ft" or "mi".
]]
local ffi = require "ffi"
local terms = require "blitzdb.terms"
local bytes, number_of, of_type, check = terms.bytes, terms.number_of, terms.of_type, terms.check

local GEO_FLAGS = { box = 1, nearest_first = 2, farthest_first = 4, any = 8, store_distance = 16 }
local UNITS = { m = 1, km = 1000, ft = 0.3048, mi = 1609.34 } -- in metres, as in Redis
local AREA_OPTIONS = terms.option_names "radius box unit limit reverse any"
local STORE_OPTIONS = terms.option_names "radius box unit limit reverse any distances"
local HASH_BYTES = 12

local new_members, new_queries = terms.array_of "blitzdb_geo_member", terms.array_of "blitzdb_geo_query"

local function pair_of(given, what)
  if type(given) ~= "table" or #given ~= 2 then error(what, 3) end
  return of_type("number", given[1]), of_type("number", given[2])
end

local function point_of(point)
  return ffi.new("blitzdb_geo_point", pair_of(point, "a point is { longitude, latitude }"))
end

local function query_of(center, area)
  if not area.radius == not area.box then error("an area needs either radius or box = { width, height }", 3) end
  if area.limit == 0 then error("limit is at least 1; leave it out to get all members", 3) end
  local row = {
    struct_size = ffi.sizeof("blitzdb_geo_query"), radius = of_type("number", area.radius or 0),
    unit_m = number_of(UNITS, area.unit or "m", "unit"), limit = terms.in_range("limit", area.limit or 0, "uint64_t"),
    flags = terms.flags_of(GEO_FLAGS, {
      box = area.box, nearest_first = not area.reverse, farthest_first = area.reverse, any = area.any,
      store_distance = area.distances,
    }),
  }
  if area.box then row.width, row.height = pair_of(area.box, "a box is { width, height }") end
  if type(center) == "string" then row.member, row.member_size = center, #center else row.center = point_of(center) end
  return new_queries { row }
end

return function(parts)
  local Geo, call = {}, parts.call

  -- Returns the longitude and the latitude of a member, or nil.
  function Geo:get(member)
    local point = self:mget({ bytes(member) })[1]
    if not point then return nil end
    return point[1], point[2]
  end

  -- Returns a table of points with the same indexes; nil where a member is absent.
  function Geo:mget(members)
    local count, named = parts.names(members)
    local array, points = ffi.new("blitzdb_geo_point[?]", count), {}
    check(call(self, "geo_positions", count, named, array))
    for i = 1, count do
      local it = array[i - 1]
      points[i] = it.longitude == it.longitude and { it.longitude, it.latitude } or nil -- NaN differs from itself
    end
    return points
  end

  -- Adds or moves a member, and returns true if that changed it. Options: only ("new", "existing").
  function Geo:set(member, point, options)
    local done = self:mset({ [bytes(member)] = point or false }, options)
    return done.added + done.updated > 0
  end

  -- Does the same for a table of members and points, and returns added, updated, removed and length in a table.
  function Geo:mset(items, options)
    local rows, flags = {}, parts.conditions(options)
    for member, point in pairs(items) do rows[#rows + 1] = { data = bytes(member), size = #member, point = point_of(point) } end
    return parts.write(function(done) return call(self, "geo_add", #rows, new_members(rows), flags, done) end)
  end

  -- Returns the distance between two members, or nil if one is absent.
  function Geo:distance(first, second, unit)
    local metres, factor = ffi.new("double[1]"), number_of(UNITS, unit or "m", "unit")
    return terms.found(call(self, "geo_distance", bytes(first), #first, bytes(second), #second, metres)) and metres[0] / factor or nil
  end

  -- Returns the standard geohash of a member, or nil.
  function Geo:geohash(member)
    local point, text, lib = self:mget({ bytes(member) })[1], ffi.new("char[?]", HASH_BYTES), self.holder.core.lib
    if not point then return nil end
    check(lib, lib.blitzdb_geo_hash(point_of(point), text))
    return ffi.string(text)
  end

  -- Returns a list of { name, point, distance } around a point or a member, nearest first. The area has a radius or
  -- box = { width, height }, and may have unit, limit, reverse, and any (stop at the first `limit` matches).
  function Geo:search(center, area)
    local query, lib, handle = query_of(center, terms.checked(area, AREA_OPTIONS)), self.holder:enter()
    local status, shown = terms.shown_by(lib, handle, function(user)
      return lib.blitzdb_geo_search(handle, self.key, #self.key, query, lib.blitzdb_pack_geo_member, user, nil)
    end)
    check(lib, status)
    local members, point = {}, ffi.new("blitzdb_geo_point")
    for name, packed, distance in shown do
      ffi.copy(point, packed, #packed)
      members[#members + 1] = { name = name, point = { point.longitude, point.latitude }, distance = distance }
    end
    return members
  end

  -- Replaces this key with the results of source:search(center, area), and returns their number. With the option
  -- `distances`, the scores are the distances.
  function Geo:store(source, center, area)
    local query = query_of(center, terms.checked(area, STORE_OPTIONS))
    local _, from = parts.keys_of(self, { source or false })
    local _, target = parts.keys_of(self, self)
    return parts.write(function(done) return parts.call_on_keys(self, "geo_store", from, target, query, done) end).length
  end

  return Geo
end
