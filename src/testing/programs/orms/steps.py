"""What the Python ORM programs share: sample values and named steps."""
import faulthandler
import sys
import traceback
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import datetime, timezone
from decimal import Decimal

STEP_LIMIT_SECONDS = 120
ANN = {
    "email": "ann",
    "role": "admin",
    "tags": ["a,b", 'say "hi"'],
    "profile": {"city": "Zürich", "languages": ["de", "en"]},
    "balance": Decimal("12345678901234567.89"),
    "joined": datetime(2024, 2, 29, 12, 34, 56, 789012, timezone.utc),
}
failed = []


@contextmanager
def step(name):
    """Runs a step. The program continues after a failure, but not after a step that hangs."""
    print("step", name, flush=True)
    faulthandler.dump_traceback_later(STEP_LIMIT_SECONDS, exit=True)
    try:
        yield
    except Exception:
        failed.append(name)
        print(f"FAILED {name}\n{traceback.format_exc(limit=3, chain=False)}", flush=True)


def finish():
    sys.exit(1 if failed else 0)


def equal(actual, expected):
    assert actual == expected, f"{actual!r} != {expected!r}"


@contextmanager
def raises(kind, text=""):
    try:
        yield
    except kind as error:
        assert text in str(error), error
    else:
        raise AssertionError(f"no {kind.__name__} was raised")


def concurrently(count, task):
    with ThreadPoolExecutor(count) as pool:
        for future in [pool.submit(task) for _ in range(count)]:
            future.result()
