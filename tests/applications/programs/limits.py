# limits (Debian: python3-limits python3-redis): rate limiter behind Flask-Limiter: fixed and moving windows, four threads
import os
from concurrent.futures import ThreadPoolExecutor

from limits import parse, storage, strategies

store = storage.storage_from_string("redis://127.0.0.1:" + os.environ["PORT"])
for limiter in (strategies.FixedWindowRateLimiter(store), strategies.MovingWindowRateLimiter(store)):
    with ThreadPoolExecutor(4) as threads:
        assert sum(threads.map(limiter.hit, [parse("50/hour")] * 200)) == 50
    assert store.reset() == 1
