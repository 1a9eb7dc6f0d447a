# django-redis (Debian: python3-django-redis): Django's cache: writes values and reads them back
from django.conf import settings
from django.core.cache import cache
from jobs import DB, PORT, SENTINELS, write_and_read_for_ever

BACKEND = {"BACKEND": "django_redis.cache.RedisCache"}
if PORT:
    settings.configure(CACHES={"default": {**BACKEND, "LOCATION": "redis://127.0.0.1:%s/%d" % (PORT, DB)}})
else:
    OPTIONS = {"CLIENT_CLASS": "django_redis.client.SentinelClient", "SENTINELS": SENTINELS}
    settings.configure(
        DJANGO_REDIS_CONNECTION_FACTORY="django_redis.pool.SentinelConnectionFactory",
        CACHES={"default": {**BACKEND, "LOCATION": "redis://mymaster/%d" % DB, "OPTIONS": OPTIONS}},
    )
write_and_read_for_ever(cache.set, cache.get)
