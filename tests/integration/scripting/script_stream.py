"""Generates random scripts for script_differential.py: what programs might send, including mistakes, but no attacks.

A script is expanded from GRAMMAR. Each <name> is replaced by one of its alternatives, which are separated by ` | `.
Where the order of a table's keys would be visible, the table has one key.
"""

import re

# `show` converts any values to one text, so that nothing is lost in the conversion to a reply. It omits a field that
# Redis adds to errors for its own use.
SHOW = (
    "local function one(v) "
    "if type(v) == 'table' then v.ignore_error_stats_update = nil local all = {} "
    "for k, x in pairs(v) do all[#all + 1] = one(k) .. '=' .. one(x) end "
    "table.sort(all) return '{' .. table.concat(all, ',') .. '}' "
    "elseif type(v) == 'number' then return v ~= v and 'nan' or string.format('%.17g', v) "
    "elseif type(v) == 'string' then return '\"' .. v .. '\"' "
    "elseif type(v) == 'boolean' then return tostring(v) end return type(v) end "
    "local function show(...) local all = {} for i = 1, select('#', ...) do all[i] = one((select(i, ...))) end "
    "return table.concat(all, ' ') end "
)

GRAMMAR = {
    "script": r"""return <reply> | return <reply> | redis.setresp(3) return <reply> | <failure>
        | return show(pcall(function() <failure> end)) | return show(<language>) | return show(<language>)
        | return show(<library>) | return show(<library>) | return show(<library>) | return <library>
        | local cjson = cjson.new() return show({cjson.<setting>}, {cjson.<setting>}, <cjson>)
        | <call> return <call> | <call> return show(<call>) | redis.setresp(<protocol>) return show(<call>)
        | redis.setresp(<protocol>) return {<call>, <call>} | <call> <failure> | return show(<helper>) | return <helper>
        | return show(pcall(redis.call, <command>))""",
    "head": "#!lua | #!lua flags=<flag> | #!lua flags=<flag>,<flag> | #!lua  flags=<flag> | #!<bad_head>",
    "bad_head": "js | lua flags= | lua flags=fast | lua name=x | LUA | lua flags",
    "flag": "no-writes | allow-oom | allow-stale | no-cluster | allow-cross-slot-keys",
    "protocol": "2 | 3 | 3 | 3 | 4",
    # Values
    "digit": "0 | 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9",
    "digits": "<digit> | <digit><digit><digit> | <digit><digits>",
    "small": "<digit> | 1 | 2 | -1 | -3 | 1<digit>",
    "edge": "2^5 | 2^7 | 2^8 | 2^15 | 2^16 | 2^31 | 2^32 | 2^53",
    "number": """<small> | <digits> | -1<digits> | <digits>.<digits> | (<edge> + <small>) | (<small> - <edge>)
        | 1<digit>e<small> | 17000000<digits> | (<digits> / 7) | <rare_number>""",
    "rare_number": "1e100 | 1e-7 | 2^63 | -2^63 | math.huge | -math.huge | -2.5 | 0.5",
    "letters": r"""a | b | Ab | <digit> | x y | <letters><letters> | <letters><letters> | \r\n | \000 | \195\169 | / | "
        | \\ | \127 | \t | - | %""",
    "string": "'<letters>' | '<letters>' | '<digits>' | '' | ARGV[1] | KEYS[1] | ('ab'):rep(<digit><digit><digit>)",
    "scalar": "<number> | <number> | <number> | <string> | <string> | <string> | true | false | cjson.null",
    "value": """<scalar> | <scalar> | <scalar> | {} | {<value>} | {<value>, <value>, <scalar>} | {[<string>] = <value>}
        | {[<number>] = <value>} | <rare_value>""",
    "rare_value": "nil | type | {[true] = 1} | {1, nil, 3} | {('x'):rep(1<digit>):byte(1, -1)} | ARGV",
    "reply": """<value> | <value> | {<reply>, <reply>} | {ok = <scalar>} | {err = <message>} | {double = <scalar>}
        | {map = {[<string>] = <reply>}} | {set = {[<scalar>] = true}} | {big_number = '<digits>'} | {1, ok = 'a', err = 'b'}
        | {verbatim_string = {format = 'txt', string = <string>}} | {map = <scalar>}""",
    # The language
    # Redis 8.8 replies twice if it contains a line break.
    "message": r"'a' | 'MY error' | '-ERR a' | '' | 'a\0b' | ARGV[1]",
    "failure": """error(<message>) | error(<message>, 0) | error({err = <message>}) | error(redis.error_reply(<message>))
        | error(<small>) | assert(false, 'a<digit>') | assert(nil) | local x = missing | made = 1 | local t t.x = 1
        | local x = {} .. 'a' | local x = ARGV[9] + 1 | local x = 1 < ARGV[1] | redis.missing() | redis.call = 1
        | local x = #KEYS[9] | local t = {} t[nil] = 1 | for i = 1, ARGV do end | <syntax>""",
    "syntax": "local = 1 | if true then | x = = | return 1 1 | local x = 1..2",
    "numeral": "<digits> | -<digits>.<digits> | 0x1<digit> | 1e<small> | .5 | 5. | 1e | +<digit> | inf | <digit> <digit> | a",
    "pattern": "%d+ | . | (%a)(%a) | ^a | b$ | [^a]* | %s | a-b | () | %bab | (.-)/ | %f[%w]%w+ | [ | ( | <pattern><pattern>",
    "language": """tostring(<number>) | <number> .. '' | tonumber('<numeral>') | tonumber(' <numeral> ') | '<numeral>' + 1
        | tonumber('<digits>', 16) | <number> % <number> | <number> / <number> | <number> * <number> | math.floor(<number>)
        | math.ceil(<number>) | math.max(<number>, <number>) | math.fmod(<number>, 7) | math.modf(<number>)
        | string.format('%d', <number>) | string.format('%.<digit>f', <number>) | string.format('%g %s', <number>, <number>)
        | string.format('%05x', <digits>) | string.format('%q', <string>) | string.sub(<string>, <small>, <small>)
        | string.find(<string>, '<pattern>') | string.match(<string>, '<pattern>', <small>)
        | string.gsub(<string>, '<pattern>', '[%0]') | string.rep(<string>, <small>) | string.upper(<string>)
        | string.byte(<string>, <small>) | table.concat({<scalar>, <scalar>}, ',') | unpack({1, 2, 3}, <small>, <small>)
        | select(<small>, 1, 2, 3) | table.getn(ARGV) | table.remove({1, 2, 3}, <small>) | type(<value>)
        | math.randomseed(<digit>), math.random(100), math.random()""",
    # The server
    "helper": """redis.sha1hex(<scalar>) | redis.sha1hex() | redis.error_reply(<message>) | redis.status_reply(<scalar>)
        | redis.replicate_commands() | redis.set_repl(<small>) | redis.log(redis.LOG_DEBUG, <string>) | redis.log(9, 'a')
        | redis.log() | redis.setresp() | redis.acl_check_cmd('get', 'a') | redis.acl_check_cmd('missing') | redis.REPL_ALL""",
    "call": "redis.call(<command>) | redis.pcall(<command>)",
    "key": "KEYS[1] | KEYS[2] | 'undeclared'",
    "command": """'set', <key>, <scalar> | 'GET', <key> | 'incrby', <key>, <number> | 'del', <key>, <key> | 'type', <key>
        | 'mget', <key>, <key> | 'rpush', <key>, <scalar>, <small> | 'lrange', <key>, 0, -1 | 'lpop', <key>, 2
        | 'blpop', <key>, 0 | 'lmove', <key>, <key>, 'left', 'right' | 'hset', <key>, 'field', <scalar> | 'hgetall', <key>
        | 'sadd', <key>, 'member' | 'smembers', <key> | 'zadd', <key>, <small> / 4, <digit> | 'zscore', <key>, <digit>
        | 'zrange', <key>, 0, -1, 'withscores' | 'rename', <key>, <key> | 'echo', <value> | 'publish', 'channel', 1
        | <rare_command>""",
    "rare_command": """'ping' | 'missing' | 'get' | unpack({}) | 'multi' | 'subscribe', 'a' | 'eval', 'return 1', 0
        | 'select', <small> | 'dbsize' | 'flushdb' | 'object', 'missing' | 'pexpire', <key>, -1 | 'move', <key>, 1""",
    # The libraries
    "library": "<cjson> | <cmsgpack> | <struct> | <bit>",
    "cjson": """cjson.encode(<value>) | cjson.encode(<value>) | cjson.decode([=[<json>]=]) | cjson.decode([=[ <json> ]=])
        | cjson.decode(([=[<json>]=]):sub(1, <small>)) | cjson.decode(cjson.encode({a = <value>, b = <value>, <value>}))
        | cjson.decode(<value>) | cjson.encode(cjson.decode('[[],{},[<numeral>]]'))""",
    "json": """<numeral> | <digits> | "<escapes>" | "<escapes>" | true | false | null | [] | {} | [<json>] | [<json>, <json>]
        | {"<escapes>":<json>} | {"a" : <json>,"b":<json>} | <bad_json>""",
    "bad_json": "<json> <json> | , | : | } | {<json>} | nul | - | -Infinity | [<json>,]",
    "escapes": r"<letters> | \u00e<digit> | \u<digits> | \ud83d\ude0<digit> | \ud83d | \/\b\f | <escapes><escapes> | word",
    "switch": "true | false | 'on' | 'off' | 'null' | nil",
    "setting": """encode_sparse_array(<switch>, <small>, <small>) | encode_max_depth(<small>) | decode_max_depth(<small>)
        | encode_number_precision(<small>) | encode_invalid_numbers(<switch>) | decode_invalid_numbers(<switch>)
        | encode_keep_buffer(<switch>) | decode_array_with_array_mt(<switch>)""",
    "packed": "cmsgpack.pack(<value>) | cmsgpack.pack(<value>, <value>, <number>)",
    "cmsgpack": """<packed> | <packed> | cmsgpack.unpack(<packed>) | cmsgpack.unpack(<packed>:sub(1, <small>))
        | cmsgpack.unpack(cmsgpack.pack({a = <value>, b = <value>, <value>})) | cmsgpack.unpack(<string>)
        | cmsgpack.unpack_one(cmsgpack.pack(1, 'ab', {2}), <small>) | cmsgpack.unpack_limit(<packed>, <small>)""",
    "field": "b | B | h | H | l | L | T | i | I | i3 | I<digit> | f | d | x | > | < | ! | !<digit> | s | c | c2 | Bc0 | z",
    "format": "<field> | <field><field> | <field> <format> | ><format>",
    "struct": r"""struct.pack('<format>', <number>, <number>, <scalar>) | struct.size('<format>')
        | struct.unpack('<format>', '\2\255<letters>\0\200abcdefghijklmnop', <digit>) | struct.unpack('<format>', <string>)""",
    "operator": "band | bor | bxor | lshift | rshift | arshift | rol | ror | bnot | bswap | tobit",
    "bit": "bit.<operator>(<number>, <scalar>) | bit.<operator>(<number>, <small>, 5) | bit.tohex(<number>, <small>)",
}
ALTERNATIVES = {name: re.split(r"\s+\| ", rule) for name, rule in GRAMMAR.items()}


def grow(chance, name):
    return re.sub(r"<(\w+)>", lambda found: grow(chance, found[1]), chance.choice(ALTERNATIVES[name]))


def random_command(chance):
    """EVAL or EVAL_RO with all its words."""
    body = grow(chance, "script")
    head = grow(chance, "head") + "\n" if chance.random() < 0.15 else ""
    script = head + (SHOW if "show(" in body else "") + "\n" * chance.randrange(2) + body
    keys = chance.choices(("a", "b", "c"), k=2)
    return ("EVAL_RO" if chance.random() < 0.1 else "EVAL", script, len(keys), *keys, grow(chance, "numeral"), "word")
