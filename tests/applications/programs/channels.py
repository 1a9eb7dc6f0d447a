# Django Channels' layer (Debian: python3-channels-redis): broadcast to a group, in order
import asyncio
import os

from channels_redis.core import RedisChannelLayer


async def main():
    sender, *listeners = [RedisChannelLayer(["redis://127.0.0.1:" + os.environ["PORT"]]) for _ in range(4)]
    channels = {await layer.new_channel(): layer for layer in listeners}
    for name, layer in channels.items():
        await layer.group_add("news", name)
    for n in range(20):
        await sender.group_send("news", {"type": "item", "n": n})
    for name, layer in channels.items():
        assert [(await layer.receive(name))["n"] for _ in range(20)] == list(range(20))


asyncio.run(main())
