"""The tasks that celery_uses.py calls, as a user's own module has them. REDIS_URL names broker and results."""
import os
import time

from celery import Celery

VISIBLE_AFTER = 5

url = os.environ['REDIS_URL']
app = Celery('celery_tasks', broker=url, backend=url)
app.conf.update(
    broker_connection_retry_on_startup=True,
    broker_transport_options={
        'visibility_timeout': VISIBLE_AFTER,
        'priority_steps': [0, 5, 9],
        'queue_order_strategy': 'priority',
    },
    task_send_sent_event=True,
    worker_send_task_events=True,
    beat_schedule={'tick': {'task': 'celery_tasks.note', 'schedule': 0.5, 'args': ('beat', 'tick')}},
)


@app.task
def add(x, y):
    return x + y


@app.task
def total(numbers):
    return sum(numbers)


@app.task
def fails():
    raise ValueError('it fails')


@app.task
def note(list_name, value):
    """Leaves a mark that the caller finds."""
    app.backend.client.rpush(f'notes:{list_name}', value)


@app.task(bind=True, max_retries=3)
def third_time(self):
    if self.request.retries < 2:
        raise self.retry(countdown=0.1)
    return self.request.retries


@app.task(acks_late=True)
def held_at_first(name):
    """Whoever takes it first does not come to its end."""
    if app.backend.client.incr(f'runs:{name}') == 1:
        time.sleep(3600)
    return 'done by another'
