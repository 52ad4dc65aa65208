"""The cluster client of redis-py, without retries. It does what cluster-writer.mjs does."""
import itertools
import os
import select
import sys

from redis.backoff import NoBackoff
from redis.cluster import ClusterNode, RedisCluster
from redis.exceptions import RedisClusterException, RedisError
from redis.retry import Retry

addresses = [address.split(":") for address in os.environ["CLUSTER_NODES"].split(",")]
redis = RedisCluster(
    startup_nodes=[ClusterNode(host, int(port)) for host, port in addresses], retry=Retry(NoBackoff(), 0)
)

shard = 0
for number in itertools.count(1):
    try:
        redis.rpush(f"{{{'abc'[shard % 3]}}}redis-py", number)
        shard += 1
        print(number, flush=True)
    except (RedisError, RedisClusterException) as error:
        print(repr(error), flush=True)
    if select.select([sys.stdin], [], [], 0.01)[0]:
        break
