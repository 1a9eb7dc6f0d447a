"""The work of job queues for pgo_training.py.

The workloads of the sweep send each command by itself. A queue such as BullMQ instead runs dozens of commands on small
collections in one script, which takes other paths through the server and the library. A queue such as Sidekiq sends
small transactions and blocking pops. The workers of both kinds are usually blocked when a job arrives.
"""

import hashlib
from functools import partial
from typing import Iterator

from sweep.model import Command, Step, Workload

HELPERS = """local call = redis.call
local wait, active, done, events, meta, marker, counter, delayed, stalled = unpack(KEYS)
local function announce(stream, event, id)
    call('XADD', stream, 'MAXLEN', '~', 1000, '*', 'event', event, 'id', id)
end
local function is_paused(settings)
    return call('HMGET', settings, 'paused', 'concurrency', 'limit')[1]
end
"""

ADD = HELPERS + """
local options = cmsgpack.unpack(ARGV[2])
local id = call('INCR', counter) .. ''
if not call('HGET', meta, 'events') then call('HSET', meta, 'events', 1000) end
call('HMSET', 'queue:job:' .. id, 'name', options.name, 'data', ARGV[1], 'options', cjson.encode(options),
     'created', ARGV[3], 'delay', 0, 'priority', 0)
announce(events, 'added', id)
call('LPUSH', wait, id)
if not is_paused(meta) then call('ZADD', marker, 0, '0') end
announce(events, 'waiting', id)
return id
"""

# This script finishes the oldest active job, and starts the next one.
WORK = HELPERS + """
local options, now = cmsgpack.unpack(ARGV[1]), ARGV[2]
local id = call('LINDEX', active, 2)
local job = 'queue:job:' .. (id or '')
if id and call('EXISTS', job) == 1 and call('SCARD', job .. ':children') + call('ZCARD', job .. ':failed') == 0 then
    if call('GET', job .. ':lock') == options.name then call('DEL', job .. ':lock') end
    call('SREM', stalled, id)
    call('HMGET', job, 'parent', 'unique')
    call('LREM', active, -1, id)
    call('XTRIM', events, 'MAXLEN', '~', call('HGET', meta, 'events'))
    call('HINCRBY', job, 'attempts', 1)
    call('ZADD', done, tonumber(now), id)
    call('HSET', job, 'result', 1, 'finished', now)
    for _, old in ipairs(call('ZREVRANGE', done, options.keep, -1)) do
        call('DEL', 'queue:job:' .. old, 'queue:job:' .. old .. ':logs', 'queue:job:' .. old .. ':children')
    end
    call('ZREMRANGEBYRANK', done, 0, -options.keep - 1)
    call('XADD', events, '*', 'event', 'completed', 'id', id, 'result', 1)
end
call('ZRANGEBYSCORE', delayed, 0, now * 4096, 'LIMIT', 0, 1000)
id = not is_paused(meta) and call('RPOPLPUSH', wait, active)
if not id then return {0, call('LLEN', wait)} end
job = 'queue:job:' .. id
call('SET', job .. ':lock', options.name, 'PX', 30000)
call('XADD', events, '*', 'event', 'active', 'id', id)
call('HMSET', job, 'started', now)
call('HINCRBY', job, 'starts', 1)
call('ZADD', marker, 0, '0')
return {call('HGETALL', job), id, 0, 0}
"""

KEYS = tuple(f"queue:{name}" for name in "wait active done events meta marker counter delayed stalled".split())
OPTIONS = b"\x84\xa4name\xa6worker\xa4keep\xcc\xc8\xa5limit\xc0\xa5retry\xc2"  # These are four fields in MessagePack.
DATA = "x" * 200
JOBS_PER_STEP = 4


def digest(script: str) -> str:
    return hashlib.sha1(script.encode()).hexdigest()


def add_job(step: Step) -> Command:
    return ("EVALSHA", digest(ADD), len(KEYS), *KEYS, DATA, OPTIONS, 1800000000000 + step.number)


def run_job(step: Step) -> Command:
    return ("EVALSHA", digest(WORK), len(KEYS), *KEYS, OPTIONS, 1800000000000 + step.number)


def scripted_step(step: Step) -> list[Command]:
    return [*[add_job(step)] * JOBS_PER_STEP, "BZPOPMIN queue:marker 0.001", *[run_job(step)] * JOBS_PER_STEP]


def push_job(step: Step) -> list[Command]:
    return ["SADD queues default", f"LPUSH queue:default {DATA}"]


def plain_step(step: Step) -> list[Command]:
    return ["MULTI", *push_job(step), "EXEC", "BRPOP queue:urgent queue:default 2"]


def load_scripts(size: int) -> list[Command]:
    return [("SCRIPT", "LOAD", ADD), ("SCRIPT", "LOAD", WORK)]


def busy_queues() -> Iterator[Workload]:
    """Yields queues whose pops always find a job."""
    yield Workload("scripting", "job-queue", scripted_step, 1, "queues", pipeline=4, fill=load_scripts)
    yield Workload("list", "job-queue", plain_step, 1, "queues", pipeline=1)


def idle_queues() -> Iterator[tuple[Workload, Command]]:
    """Yields the producers of queues that are usually empty, each with the command in which its workers block."""
    producer = partial(Workload, name="producer", size=1, unit="queues", pipeline=1, clients=1)
    yield producer("scripting", step=lambda s: [add_job(s), run_job(s)], fill=load_scripts), "BZPOPMIN queue:marker 5"
    yield producer("list", step=push_job), "BRPOP queue:default 2"
    yield producer("list", step=lambda s: ["MULTI", *push_job(s), "EXEC"]), "BRPOP queue:urgent queue:default 2"
