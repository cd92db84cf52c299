"""A counter with an expiry in Django's Redis cache, as a rate limit has."""

from django.core.cache.backends.redis import RedisCache

import modelcheck


class Counter:
    def __init__(self, port):
        self.cache = RedisCache(f"redis://127.0.0.1:{modelcheck.through(port)}", {})
        self.cache.set("n", 10, 60)

    def incr(self):
        return self.cache.incr("n")

    def expire(self):
        self.cache.delete("n")

    def observe(self):
        return self.cache.get("n")
