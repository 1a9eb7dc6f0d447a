# django-redis (Debian: python3-django-redis): Django cache: values, counters, a lock, deletion by pattern
import os

from django.conf import settings
from django.core.cache import cache

URL = "redis://127.0.0.1:" + os.environ["PORT"]
settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": URL}})
cache.set_many({"page:1": ["a"], "page:2": ["b"], "views": 41}, 600)
assert cache.get("page:2") == ["b"] and cache.incr("views") == 42
with cache.lock("rebuild", timeout=600) as lock:
    assert lock.extend(600) and not cache.lock("rebuild").acquire(blocking=False)
    assert cache.delete_pattern("page:*") == 2
assert cache.keys("*") == ["views"]
