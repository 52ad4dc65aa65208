"""
Celery with Redis as broker and as store of results, in the uses that its guide shows: a worker process with two
processes of its own, and this program, which calls its tasks. REDIS_URL names the server.
"""
import os
import subprocess
import sys
import tempfile
import time
import unittest
from datetime import datetime, timedelta, timezone

from celery import chain, chord, group
from celery_tasks import VISIBLE_AFTER, add, app, fails, held_at_first, note, third_time, total

LIMIT = 60
HERE = os.path.dirname(os.path.abspath(__file__))
CELERY = [sys.executable, '-W', 'ignore', '-m', 'celery', '-q', '-A', 'celery_tasks']


def start_worker(name, *options):
    """A worker in a process of its own, which says nothing but errors."""
    words = ['worker', '-n', f'{name}@local', '-c', '2', '-l', 'critical']
    return subprocess.Popen([*CELERY, *words, *options], cwd=HERE)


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
    return [value.decode() for value in app.backend.client.lrange(f'notes:{name}', 0, -1)]


class Uses(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.worker = start_worker('one', '--without-mingle', '-E')
        assert add.delay(1, 1).get(timeout=LIMIT) == 2

    @classmethod
    def tearDownClass(cls):
        cls.worker.terminate()
        cls.worker.wait(LIMIT)

    def test_results(self):
        self.assertEqual(add.delay(2, 3).get(timeout=LIMIT), 5)
        failed = fails.delay()
        with self.assertRaisesRegex(ValueError, 'it fails'):
            failed.get(timeout=LIMIT)
        self.assertEqual((failed.state, 'it fails' in failed.traceback), ('FAILURE', True))
        failed.forget()
        many = group(add.s(i, i) for i in range(100))()
        self.assertEqual(many.get(timeout=LIMIT), [2 * i for i in range(100)])

    def test_later(self):
        started = time.monotonic()
        later = add.apply_async((1, 2), countdown=0.5)
        eta = add.apply_async((3, 4), eta=datetime.now(timezone.utc) + timedelta(seconds=0.3))
        self.assertEqual((later.get(timeout=LIMIT), eta.get(timeout=LIMIT)), (3, 7))
        self.assertGreater(time.monotonic() - started, 0.5)
        self.assertEqual(third_time.delay().get(timeout=LIMIT), 2)

    def test_workflows(self):
        self.assertEqual(chain(add.s(1, 2), add.s(3), add.s(4))().get(timeout=LIMIT), 10)
        self.assertEqual(chord((add.s(i, i) for i in range(10)), total.s())().get(timeout=LIMIT), 90)
        linked = add.apply_async((1, 1), link=note.si('linked', 'done'))
        self.assertEqual(linked.get(timeout=LIMIT), 2)
        until('the linked task', lambda: notes('linked') == ['done'])

    def test_priorities(self):
        """Nobody reads this queue yet: what is urgent comes first, whenever it was sent."""
        for priority, name in [(9, 'last'), (5, 'second'), (0, 'first')]:
            note.apply_async(('order', name), queue='ordered', priority=priority)
        worker = start_worker('two', '-Q', 'ordered', '-P', 'solo', '--without-mingle')
        try:
            until('three notes', lambda: len(notes('order')) == 3)
        finally:
            worker.terminate()
            worker.wait(LIMIT)
        self.assertEqual(notes('order'), ['first', 'second', 'last'])

    def test_control(self):
        until('an answer to a ping', lambda: app.control.ping(timeout=1))
        inspect = app.control.inspect(timeout=0.5)
        self.assertIn('celery_tasks.add', until('a list of tasks', inspect.registered)['one@local'])
        revoked = add.apply_async((1, 1), countdown=4)
        until('it to be known', lambda: any((inspect.scheduled() or {}).values()))
        revoked.revoke()
        with self.assertRaisesRegex(Exception, 'revoked'):
            revoked.get(timeout=LIMIT)
        for _ in range(3):
            add.apply_async((1, 1), queue='nobody')
        with app.connection_or_acquire() as connection:
            self.assertEqual(connection.default_channel.queue_purge('nobody'), 3)

    def test_a_lost_worker(self):
        """What is acknowledged late goes to another worker when the first one has not told its end in time."""
        lost = start_worker('lost', '-Q', 'held', '-P', 'solo', '--without-mingle')
        result = held_at_first.apply_async(('held',), queue='held')
        until('it to be taken', lambda: app.backend.client.get('runs:held'))
        lost.kill()
        lost.wait(LIMIT)
        # A worker looks for what others have lost when it starts, and then once in 100 s.
        until('its time to be over', lambda: app.backend.client.zcount('unacked_index', 0, time.time() - VISIBLE_AFTER))
        other = start_worker('other', '-Q', 'held', '-P', 'solo', '--without-mingle')
        try:
            self.assertEqual(result.get(timeout=LIMIT), 'done by another')
        finally:
            other.kill()
            other.wait(LIMIT)

    def test_beat(self):
        with tempfile.TemporaryDirectory() as folder:
            beat = subprocess.Popen([*CELERY, 'beat', '-l', 'error', '-s', f'{folder}/schedule'], cwd=HERE)
            try:
                until('two ticks', lambda: len(notes('beat')) >= 2)
            finally:
                beat.kill()
                beat.wait(LIMIT)


if __name__ == '__main__':
    unittest.main(verbosity=2)
