"""A sequence of commands about functions, to which Redis 7.2 and this server must give the same replies."""


def library(name, *functions, body="return args[1]"):
    """The code of a library whose functions all do the same."""
    return "#!lua name=%s\n" % name + "".join(
        "redis.register_function('%s', function(keys, args) %s end)\n" % (each, body) for each in functions)


def flagged(name, flags, body):
    return ("#!lua name=%s\nredis.register_function{function_name='%s', description='d', flags={%s},\n"
            "callback=function(keys, args) %s end}" % (name, name, flags, body))


def load(code, *options):
    return ("FUNCTION", "LOAD", *options, code)


GOOD = "\nredis.register_function('g', function() end)"
FIRST_LINES = ["", "#", "#!", "#!lua", "#!js name=a", "#! name=a", "#!lua name=", "#!lua name=a-b", "#!js name=-",
               "#!lua name=a name=b", "#!lua name=a b=c", '#!lua name="a', "#!lua flags=no-writes name=a",
               '#!LUA  NAME="quoted"\r']
REGISTRATIONS = [
    "()", "('f')", "('f', F, 1)", "({}, F)", "('f', 1)", "('', F)", "('a b', F)", "('a\\0', F)", "(1, F)", "{}",
    "{F}", "{[{}]=1}", "{function_name='f'}", "{callback=F}", "{function_name={}}", "{callback=1}", "{other=1}",
    "{description={}}", "{flags=1}", "{flags={'x'}}", "{flags={{}}}", "('f', F) redis.register_function('f', F)",
    "{FUNCTION_NAME='f', Callback=F, flags={'NO-WRITES', x=1}, description=5}"]
BODIES = ["", "return 1", "x = 1", "local x = math", "local x = tostring", "local x = _G", "local x = cjson",
          "redis.call('ping')", "redis.x = 1", "redis.setresp(3)", "redis.sha1hex('')", "redis = 1",
          "redis.log(redis.LOG_DEBUG, redis.REDIS_VERSION .. redis.REDIS_VERSION_NUM)", "local x = 1 + {}",
          "local = 1"]
SET = "return redis.call('set', keys[1], 1)"

REFUSALS = [
    load("#!lua name=a"),
    *(load(line + GOOD) for line in FIRST_LINES),
    *(load("#!lua name=r\nlocal function F() end redis.register_function" + each, "REPLACE")
      for each in REGISTRATIONS),
    *(load("#!lua name=b\n" + body) for body in BODIES),
    load("x", "other"), load("REPLACE"), "FUNCTION LIST",
    "FUNCTION LIST x", "FUNCTION LIST LIBRARYNAME", "FUNCTION LIST WITHCODE WITHCODE",
    "FUNCTION LIST LIBRARYNAME a LIBRARYNAME b", "FUNCTION FLUSH x", "FUNCTION FLUSH SYNC x", "FUNCTION KILL",
    "FUNCTION RESTORE x", "FUNCTION RESTORE 0123456789ab", "FUNCTION RESTORE x y", "FUNCTION RESTORE x FLUSH y",
    "FCALL none 0", "FCALL none x", "FCALL g x", "FCALL g -1", "FCALL g 1", "FUNCTION FLUSH ASYNC",
]

USES = [
    load(library("one", "a", "B")), load(library("one", "c")), load(library("two", "A")), load(library("ONE", "d")),
    "FCALL A 0 x", "FCALL b 1 k y", "FCALL_RO a 0", "FUNCTION STATS", "FUNCTION LIST WITHCODE LIBRARYNAME o*",
    load(library("one", "d"), "REPLACE"), "FCALL a 0 kept", load(library("one", "a", body="return keys"), "REPLACE"),
    "FCALL a 2 k l m", "FCALL b 0", "FLUSHALL", "SCRIPT FLUSH", "FUNCTION DELETE One", "FUNCTION DELETE one",
    "FCALL a 0", "FCALL d 0 z",
    load(flagged("ro", "'no-writes'", SET)), "FCALL ro 1 k", "FCALL_RO ro 1 k",
    load(flagged("oom", "'allow-cross-slot-keys', 'no-cluster', 'allow-stale', 'allow-oom'", SET)), "FUNCTION LIST",
    *(each for body in ("return KEYS", "x = 1", "error('no')", "return cjson.encode({math.floor(1.5)})",
                        "redis.register_function('x', next)", "return redis.call('function', 'flush')")
      for each in (load(library("run", "run", body=body), "REPLACE"), "FCALL run 0")),
    load("#!lua name=late\nlocal r = redis r.register_function('late', function() r.register_function('x', next) end)"),
    "FCALL late 0",
    "MULTI", "FCALL m 1 k", load(library("m", "m", body=SET)), "FCALL m 1 k", "FUNCTION DELETE m", "FCALL m 1 k",
    "GET k", "EXEC", "MULTI", "FUNCTION STATS", "EXEC",
    "CONFIG SET maxmemory 1", load(library("full", "full")), "FCALL d 0", "FCALL oom 1 k", "FUNCTION DELETE ro",
    "CONFIG SET maxmemory 0", "FUNCTION FLUSH", "FUNCTION STATS",
]
