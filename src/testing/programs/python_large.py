"""The operations of RQ and Celery on a whole queue, with JOBS jobs in it. REDIS_URL names the server."""
import os
import unittest

import celery_tasks
import rq_tasks
from rq import Queue
from rq_tasks import connection

JOBS = int(os.environ.get('JOBS', 50_000))
# One transaction enqueues them all.
BULK = JOBS // 25


class Large(unittest.TestCase):
    def test_rq_enqueue_many_remove_and_empty(self):
        queue = Queue('large', connection=connection)
        for _ in range(JOBS // BULK):
            jobs = queue.enqueue_many([Queue.prepare_data(rq_tasks.add, (i, i)) for i in range(BULK)])
        self.assertEqual(len(queue.job_ids), JOBS)
        jobs[-1].delete()
        self.assertEqual(queue.empty(), JOBS - 1)

    def test_celery_purge(self):
        celery_tasks.add.delay(1, 1)
        message = connection.lindex('celery', 0)
        connection.lpush('celery', *[message] * (JOBS - 1))
        self.assertEqual(celery_tasks.app.control.purge(), JOBS)


unittest.main()
