"""The functions that rq_uses.py queues, as a user's own module has them. REDIS_URL names the server."""
import os
import time

from redis import Redis

connection = Redis.from_url(os.environ['REDIS_URL'])


def add(x, y):
    return x + y


def note(list_name, value):
    """Leaves a mark that the caller finds."""
    connection.rpush(f'notes:{list_name}', value)


def third_time(name):
    runs = connection.incr(f'runs:{name}')
    if runs < 3:
        raise ValueError(f'failed {runs}')
    return runs


def sleep(seconds):
    note('sleep', 'begun')
    time.sleep(seconds)


def tell(job, connection, result):
    """A callback: what RQ calls when a job has succeeded."""
    connection.rpush('notes:callbacks', f'{job.id} {result}')
