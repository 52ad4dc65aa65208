"""The cluster client of redis-py in its documented uses, in RESP2 and RESP3. REDIS_URL names one node."""
import os
import time

from redis.cluster import LoadBalancingStrategy, RedisCluster


def until(look):
    end = time.monotonic() + 100
    while not (found := look()):
        assert time.monotonic() < end, "timed out"
        time.sleep(0.01)
    return found


for protocol in (2, 3):
    url = os.environ["REDIS_URL"]
    redis = RedisCluster.from_url(url, protocol=protocol, decode_responses=True)
    reader = RedisCluster.from_url(
        url, protocol=protocol, load_balancing_strategy=LoadBalancingStrategy.ROUND_ROBIN_REPLICAS
    )
    assert (len(redis.get_primaries()), len(redis.get_replicas()), len(redis.cluster_nodes())) == (3, 6, 9)
    assert len(redis.cluster_shards()) == 3
    assert redis.cluster_info()["cluster_state"] == "ok"
    keys = [f"{{{tag}}}py{protocol}" for tag in "abc"]
    redis.mset_nonatomic({key: 1 for key in keys})
    pipeline = redis.pipeline()
    for key in keys:
        pipeline.incr(key)
    assert pipeline.execute() == [2, 2, 2]
    script = redis.script_load("return redis.call('INCR', KEYS[1])")
    listener = redis.pubsub()
    for key in keys:
        assert redis.pipeline(transaction=True).incr(key).get(key).execute() == [3, "3"]
        assert redis.evalsha(script, 1, key) == 4
        until(lambda: reader.get(key) == b"4")
        with redis.lock(f"{key}:lock", timeout=100):
            redis.rpush(f"{key}:list", "job")
        assert redis.blpop(f"{key}:list")[1] == "job"
        listener.ssubscribe(key)
        assert until(listener.get_sharded_message)["type"] == "ssubscribe"
        redis.spublish(key, "hello")
        assert until(listener.get_sharded_message)["data"] == "hello"
    assert sorted(redis.scan_iter(f"*}}py{protocol}")) == keys
    assert redis.delete(*keys) == 3
