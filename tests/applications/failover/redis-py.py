# redis-py (Debian: python3-redis): writes keys and reads them back
import redis
from jobs import DB, PORT, SENTINELS, write_and_read_for_ever

sentinel = redis.Sentinel(SENTINELS)
client = redis.Redis("127.0.0.1", PORT, DB) if PORT else sentinel.master_for("mymaster", db=DB)
write_and_read_for_ever(client.set, client.get)
