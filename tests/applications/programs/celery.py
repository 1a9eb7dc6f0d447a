# Celery (Debian: python3-celery python3-redis): task queue and its results: two processes, a chain, a chord, a retry
import os
import subprocess
import sys

from celery import Celery, chord

URL = "redis://127.0.0.1:" + os.environ["PORT"]
app = Celery(broker=URL, backend=URL)


@app.task(name="square", bind=True, acks_late=True)
def square(task, n):
    if n == 7 and task.request.retries == 0:
        raise task.retry(countdown=0)
    return n * n


@app.task(name="total")
def total(parts):
    return sum(parts)


if sys.argv[1:]:
    app.worker_main(sys.argv[1:])
else:
    subprocess.Popen([sys.executable, __file__, "worker", "--concurrency=2"])
    assert (square.s(3) | square.s())().get() == 81
    assert chord(square.s(n) for n in range(50))(total.s()).get() == sum(n * n for n in range(50))
