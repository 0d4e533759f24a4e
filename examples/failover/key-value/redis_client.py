import redis

from writer import RUN, run

SENTINELS = [(f"redis-{number}.redis", 26379) for number in range(3)]


class Redis:
    def __init__(self):
        host, port = redis.Sentinel(SENTINELS, socket_timeout=1).discover_master("main")
        self.primary = redis.Redis(host, port, socket_timeout=2, decode_responses=True)

    def write(self, number):
        self.primary.sadd(RUN, number)

    def read(self):
        return self.primary.smembers(RUN)


run(Redis)
