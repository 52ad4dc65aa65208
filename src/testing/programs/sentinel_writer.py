"""redis-py in Sentinel mode, configured as docs/guides/sentinel.md shows. It follows the protocol of
client-writer.ts. SENTINELS lists the ports."""
import itertools
import os
import select
import sys

from redis import RedisError, Sentinel
from redis.backoff import NoBackoff
from redis.retry import Retry

sentinel = Sentinel(
    [("127.0.0.1", int(port)) for port in os.environ["SENTINELS"].split(",")],
    sentinel_kwargs={"socket_timeout": 1, "retry": Retry(NoBackoff(), 0)},
)
redis = sentinel.master_for("mymaster", socket_timeout=2)

for number in itertools.count(1):
    try:
        redis.sadd("redis-py", number)
        print(number, flush=True)
    except RedisError as error:
        print(repr(error), flush=True)
    if select.select([sys.stdin], [], [], 0.01)[0]:
        break
