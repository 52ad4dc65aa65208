"""
RQ in the uses that its documentation shows: workers in processes of their own, and this program, which queues jobs and
reads their results. REDIS_URL names the server.
"""
import os
import subprocess
import sys
import time
import unittest
from datetime import timedelta

from rq import Callback, Queue, Repeat, Retry
from rq.command import PUBSUB_CHANNEL_TEMPLATE, send_stop_job_command
from rq.group import Group
from rq.job import Dependency, Job
from rq_tasks import add, connection, note, sleep, tell, third_time

LIMIT = 60
HERE = os.path.dirname(os.path.abspath(__file__))


def start_worker(*words):
    """A worker in a process of its own, which says nothing but errors."""
    program = [sys.executable, '-m', 'rq.cli', 'worker', '-q', '-u', os.environ['REDIS_URL'], *words]
    return subprocess.Popen(program, cwd=HERE, stderr=subprocess.DEVNULL)


def until(what, look):
    """The first true result."""
    end = time.monotonic() + LIMIT
    while time.monotonic() < end:
        found = look()
        if found:
            return found
        time.sleep(0.02)
    raise AssertionError(f'waited {LIMIT} s for: {what}')


def notes(name):
    return [value.decode() for value in connection.lrange(f'notes:{name}', 0, -1)]


class Uses(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.worker = start_worker('high', 'default', '--with-scheduler')

    @classmethod
    def tearDownClass(cls):
        cls.worker.terminate()
        cls.worker.wait(LIMIT)

    def test_results(self):
        queue = Queue(connection=connection)
        job = queue.enqueue(add, 2, 3, on_success=Callback(tell), job_id='sum')
        result = job.latest_result(timeout=LIMIT)
        self.assertEqual((result.type, result.return_value), (result.Type.SUCCESSFUL, 5))
        self.assertEqual(Job.fetch('sum', connection=connection).return_value(), 5)
        until('the callback', lambda: notes('callbacks') == ['sum 5'])
        failed = queue.enqueue(add, 1, 'x')
        self.assertIn('TypeError', failed.latest_result(timeout=LIMIT).exc_string)
        until('it to be kept', lambda: failed.id in queue.failed_job_registry)
        self.assertEqual(len(failed.results()), 1)

    def test_retries_and_later(self):
        queue = Queue(connection=connection)
        job = queue.enqueue(third_time, 'retried', retry=Retry(max=3, interval=0))
        until('the third time', lambda: job.get_status(refresh=True) == 'finished')
        self.assertEqual(job.return_value(), 3)
        later = queue.enqueue_in(timedelta(seconds=1), note, 'later', 'now')
        self.assertIn(later.id, queue.scheduled_job_registry)
        queue.enqueue(note, 'repeated', 'again', repeat=Repeat(times=2, interval=0))
        until('it', lambda: notes('later') == ['now'] and len(notes('repeated')) == 3)

    def test_order_and_dependencies(self):
        """Nobody reads these queues yet."""
        first, second = Queue('first', connection=connection), Queue('second', connection=connection)
        second.enqueue(note, 'order', 'last')
        first.enqueue(note, 'order', 'second')
        first.enqueue(note, 'order', 'first', at_front=True)
        parents = [first.enqueue(note, 'order', name) for name in ['third', 'fourth']]
        first.enqueue(note, 'order', 'child', depends_on=Dependency(jobs=parents))
        self.assertEqual((len(first), len(first.deferred_job_registry)), (4, 1))
        start_worker('--burst', 'first', 'second').wait(LIMIT)
        self.assertEqual(notes('order'), ['first', 'second', 'third', 'fourth', 'child', 'last'])

    def test_groups_and_emptying(self):
        queue = Queue('emptied', connection=connection)
        data = [Queue.prepare_data(add, args=(i, i)) for i in range(50)]
        group = Group.create(connection=connection)
        jobs = group.enqueue_many(queue, data)
        self.assertEqual((len(queue), len(group.get_jobs())), (50, 50))
        jobs[0].cancel()
        self.assertEqual((jobs[0].get_status(), len(queue)), ('canceled', 49))
        self.assertEqual(queue.get_job_position(jobs[1]), 0)
        self.assertEqual(queue.empty(), 49)
        queue.delete()
        self.assertEqual(queue.count, 0)

    def test_a_running_job_is_stopped(self):
        queue = Queue('high', connection=connection)
        job = queue.enqueue(sleep, 3600)
        # RQ kills the job's process group, which is still ours until the job has begun.
        until('it to begin', lambda: notes('sleep'))
        job.refresh()
        until('its worker to subscribe', lambda: connection.pubsub_channels(PUBSUB_CHANNEL_TEMPLATE % job.worker_name))
        # A second request could arrive just after the job's process has ended, and would kill our group too.
        send_stop_job_command(connection, job.id)
        until('it to be stopped', lambda: job.get_status(refresh=True) == 'stopped')


if __name__ == '__main__':
    unittest.main(verbosity=2)
