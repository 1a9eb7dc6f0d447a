"""The scripts of scripts.py."""

# Each line is a script whose reply must equal that of Redis. In a script that begins with `#!`, the two characters \n
# mean a line end.
AS_IN_REDIS = r"""
error('x')
error('x', 0)
error({err='MY x'})
error({err='x'})
error(5)
error()
error(true)
return nosuch
x = 1
redis.x = 1
return _G[true]
rawset(_G, 'x', 1)
table.insert(redis, 1)
setmetatable(_G, {})
getmetatable('').__index = 1
return (
return redis.call()
return redis.pcall()
return redis.call('nosuch')
return redis.call('get')
return redis.call('get', {})
return redis.pcall('get', true)
return redis.call('multi')
return redis.call('incrby', 'k', 'x')
return {pcall(redis.call, 'incrby', 'k', 'x')}
return {xpcall(function() redis.call('incrby', 'k', 'x') end, type)}
return {pcall(error, {err='x'})}
return {redis.error_reply('x'), redis.error_reply('-x'), redis.error_reply('A b\r\n'), redis.error_reply('')}
return {redis.error_reply('-A b'), redis.error_reply(1), redis.status_reply(), redis.status_reply('a\nb')}
return {{err='x'}, {err='-x'}, {err=''}, {err='a\r\nb\n'}, {err=1}, {ok=1}, {ok='a\0b'}, {err='a\0b'}}
return {{verbatim_string={format='md', string='x'}}, {verbatim_string={format='long', string='x'}}}
return setmetatable({}, {__index=function() error('x') end})
return redis.sha1hex()
return {redis.sha1hex({}), redis.sha1hex(1)}
redis.setresp()
redis.setresp(4)
redis.log(1)
redis.log('x', 'y')
redis.set_repl()
redis.set_repl(9)
return {redis.replicate_commands(), redis.breakpoint(), redis.debug('x')}
return redis.acl_check_cmd()
return redis.acl_check_cmd('nosuch')
return redis.acl_check_cmd('get', 'k')
math.randomseed(7) return {math.random(1000), math.random(5, 500), tostring(math.random())}
math.random(0)
math.random(1, 2, 3)
return unpack({}, 1, 8000)
return select('#', unpack({}, 1, 7997))
return {loadstring('\27Lua')}
return string.format('%s', nil)
return string.format('%y', 1)
return string.rep('a', 2, 'b')
return '\.\x41\z'
return 1LL
local goto = 1 return goto
return math.log(8, 2)
table.setn({}, 1)
return collectgarbage('x')
#!lua
#!x\nreturn 1
#!lua x=1\nreturn 1
#!lua flags=x\nreturn 1
#!lua flags=\nerror('x')
#!lua "flags\nreturn 1
#!lua flags=no-writes\nreturn redis.call('set', 'k', 1)
return {KEYS, ARGV, true, false, 1.9, -1.9, type, nil, 1}
return {{double=1.5}, {double='1'}, {big_number='1\n2'}, {map={a=1}}, {set={a=1}}, {1, 2, 3, 4, 5, 6, 7, 8, 9, ok='x'}}
local t = {} for i, n in ipairs{0.1, 1e17, 1e20, 1/3, 1/0, 1e-7, 2^63} do t[i] = redis.call('echo', n) end return t
return {tostring(1e15), tostring(2^53), 1e100 .. '', tostring(-1/0), tostring(123456789012345), tostring(cjson.null)}
return string.format('%d %5.2f %x %q %s %g %c %i %.0f %.2f', 2^53, 1.005, 2^63, 'a\r\0\1\n', 1.5, 1e20, 65, 3.7, 2.5, .125)
return string.format('%-5s|%.2s|%s|%5s|%%|%+05d|%99.99f', 'a', 'abc', 'a\0b', ('\0'):rep(100), 3, -1e308)
string.format('%100d', 1)
string.format('%------d', 1)
string.format('%d')
redis.call('rpush', 'l', ('abcdefghijklmnopqrstuvwxyz'):byte(1, -1)) return redis.call('lpop', 'l', 30)
return {redis.call('ping'), redis.call('get', 'none') == false, redis.call('lpop', 'none', 1) == false}
redis.setresp(3) return {true, false, redis.call('get', 'none') == nil, redis.call('info', 'none')}
redis.setresp(3) redis.call('hset', 'h', 'a', 1) return redis.call('hgetall', 'h')
redis.setresp(3) redis.call('sadd', 's', 'a') return {redis.call('smembers', 's'), redis.call('zincrby', 'z', .5, 'a')}
return redis.sha1hex(('x'):rep(40000))
local t = {} for i = 1, 200 do table.insert(t, 1, i * 7 % 31) end table.sort(t) return t
local t = {3, 1, 2} table.sort(t, function(a, b) return a > b end) return {t, table.getn(t), math.mod(-7, 3)}
table.insert({})
return {type(rawget(_G, 'redis')), rawget(rawset({}, 1, 2), 1), getmetatable('').__index == string}
setmetatable(setmetatable({}, {__metatable = 1}), {})
return tostring(setmetatable({}, {__tostring = function() return 'x' end}))
return {load(('return 1 + 2'):gmatch('.'))(), loadstring('return ...')(4)}
return coroutine.wrap(function(a) return coroutine.yield(a, redis.call('ping')) end)(1)
coroutine.create(type)
local function f() return unpack({1, 2, 3}) end return {f()}
local function f(n) if n == 0 then return tostring(n) end return f(n - 1) end return f(100000)
return tostring(')' --[==[ ) ]] ]==] .. [[ return type(1LL) \q ]]):upper() .. (0x10 + 1e+1) -- "
return {('abc'):gsub('%w', {a = 1, b = false}), ('abc'):gsub('(b)()', string.rep), ('aaa'):gsub('a', 'b', 2)}
local t = {} for n = 120, 260 do t[n - 119] = {(('x'):rep(n) .. ('1'):rep(n)):find('(%d+)1')} end return t
local s = ('ab'):rep(200) .. ',c,' return {s:match('(.-),'), s:match('(.*),c'), s:find('[' .. s .. ']+'), ('%q'):format(s)}
string.gsub('a', 'a', {a = {}})
string.find('a', ('(a?)'):rep(33))
local function f() return nosuch end f()
""".strip().split("\n")

# Random patterns, bad ones too, in all four functions that take one.
PATTERNS = r"""
local items = {'a', 'b', '.', '%a', '%D', '%s', '%z', '%.', '[ab]', '[^a]', '[a-c%d]', '[]]', '[a-]', '*', '+', '-', '?',
    '(', ')', '(.)', '(a*)', '()', '%1', '%b()', '%baa', '%f[%w]', '^', '$', '%', '[', ']', '%b', '%f', '\0'}
local function some(of, most)
    local text = ''
    for i = 1, math.random(0, most) do text = text .. of[math.random(#of)] end
    return text
end
local function all(text, pattern)
    local found = {}
    for first, second in text:gmatch(pattern) do found[#found + 1] = {first, second} end
    return found
end
math.randomseed(ARGV[1])
local results = {}
for i = 1, 100 do
    local text, pattern = some({'a', 'a', 'b', '1', ' ', '(', ')', ']', '-', '\0'}, 8), some(items, 4)
    local start, template = math.random(-10, 10), some({'x', '%0', '%1', '%2', '%%', '%'}, 2)
    results[i] = {text, pattern, {pcall(string.find, text, pattern, start)}, {pcall(string.match, text, pattern)},
        {pcall(string.gsub, text, pattern, template)}, {pcall(all, text, pattern)}}
end
return results
"""

SPIN = "local function spin() while true do end end "
ENDLESS = [
    SPIN + "spin()",
    SPIN + "while true do pcall(spin) end",
    SPIN + "while true do xpcall(spin, spin) end",
    SPIN + "while true do xpcall(error, spin) end",
    SPIN + "while true do coroutine.resume(coroutine.create(spin)) end",
    SPIN + "local resume = coroutine.resume return resume(coroutine.create(spin))",
    SPIN + "while true do load(spin) end",
    "local function f() return f() end f()",
    "while true do redis.pcall('ping') end",
    "while true do string.rep('', 2^31 - 1) end",
    "string.find(('a'):rep(100), ('a*'):rep(30) .. 'b')",
    "string.gsub(('('):rep(2^20), '%b()', '')",
    "while true do loadstring('return a' .. (' or a'):rep(15000)) end",
]

# Follows every field and metatable from the globals and from a value of each type.
WALK = """
local names, seen = {}, {}
local function walk(value, path)
    if type(value) == 'table' and not seen[value] then
        seen[value] = true
        assert(value == KEYS or value == ARGV or not pcall(rawset, value, 1, 1), path .. ' can be changed')
        for name, field in pairs(value) do
            names[#names + 1] = path .. name
            if name ~= 'server' then walk(field, path .. name .. '.') end
        end
        walk(getmetatable(value), path .. 'metatable.')
    elseif type(value) == 'userdata' then
        walk(getmetatable(value), path .. 'metatable.')
    end
end
assert(server == redis and not getmetatable(nil))
walk(_G, '')
for _, value in ipairs({'', 1, true, walk, coroutine.create(walk)}) do
    walk(getmetatable(value), type(value) .. ':')
end
return names
"""

REACHABLE = {
    "": """ARGV KEYS _G _VERSION assert bit cjson cmsgpack collectgarbage coroutine error gcinfo getmetatable ipairs load
        loadstring math next os pairs pcall rawequal rawget rawset redis select server setmetatable string struct table
        tonumber tostring type unpack xpcall""",
    "bit.": "arshift band bnot bor bswap bxor lshift rol ror rshift tobit tohex",
    "cjson.": """_NAME _VERSION decode decode_array_with_array_mt decode_invalid_numbers decode_max_depth encode
        encode_invalid_numbers encode_keep_buffer encode_max_depth encode_number_precision encode_sparse_array new null""",
    "cmsgpack.": "_NAME _VERSION pack unpack unpack_limit unpack_one",
    "coroutine.": "create resume running status wrap yield",
    "math.": """abs acos asin atan atan2 ceil cos cosh deg exp floor fmod frexp huge ldexp log log10 max min mod modf pi pow
        rad random randomseed sin sinh sqrt tan tanh""",
    "os.": "clock",
    "redis.": """LOG_DEBUG LOG_NOTICE LOG_VERBOSE LOG_WARNING REDIS_VERSION REDIS_VERSION_NUM REPL_ALL REPL_AOF REPL_NONE
        REPL_REPLICA REPL_SLAVE acl_check_cmd breakpoint call debug error_reply log pcall replicate_commands set_repl
        setresp sha1hex status_reply""",
    "string.": "_pass byte char find format gfind gmatch gsub len lower match rep reverse sub upper",
    "string:": "__index",
    "struct.": "pack size unpack",
    "table.": "concat foreach foreachi getn insert maxn remove setn sort",
}

# Each line is a script that returns ARGV[1]. A closure that is wrongly kept from an earlier run would return an old value.
WITH_HELPERS = r"""
local function f() return ARGV[1] end local g = function() return f() end local function h() return g() end return h()
local a = ARGV[1] local function f() return a end return f()
local a = ARGV[1] local function f() return a end local function g() return f() end return g()
local call = redis.call local function f(n) return n > 0 and f(n - 1) or call('echo', ARGV[1]) end return f(3)
local a = ARGV[1] local function f() end local function g() return f() end f = function() return a end return g()
local a = ARGV[1] local function f() end local function g() return f() end function f() return a end return g()
local a = ARGV[1] local function f() end local function g() return f() end f, a = function() return a end, a return g()
local a = ARGV[1] local function f() end local function f() return a end local function g() return f() end return g()
local a = ARGV[1] local redis = {x = function() return a end} local c = redis.x local f = function() return c() end return f()
local a = ARGV[1] local c = redis.call and function() return a end local function f() return c() end return f()
local a = ARGV[1] local m = setmetatable({}, {__concat = function() return function() return a end end}) local c = redis..m local function f() return c() end return f()
local a = ARGV[1] local c = redis.call; c = function() return a end local function f() return c() end return f()
local a = ARGV[1] local f = function() end and function() return a end local function g() return f() end return g()
local tostring = function() return tostring(ARGV[1]) end return tostring()
local __cache, __offer = ARGV[1] local function f() end f() return __cache
local function f() repeat if true then do end end until '\'end' return --[[ end ]] ARGV[1] .. [=[]=] end (f)() return f()
local function f(...) return select('#', ...) end return f(...) == 0 and ARGV[1] -- end
""".strip().split("\n")

# Each line tries to change a global, which would affect the scripts of all clients.
ASSIGNING_GLOBALS = r"""
KEYS = 1
ARGV, x = 1
local x x, redis = 1, 2
function type() end
local function f() cjson --[[ ]] = 1 end f()
local x = 1. redis = 1
local x = ... redis = 1
local x = '\'' redis = 1 x = "'"
local x = [=[ ]] ]=] redis = 1
_G.redis = 1
loadstring('redis = 1')()
unknown = 1
""".strip().split("\n")
