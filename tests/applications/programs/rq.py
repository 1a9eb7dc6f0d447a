# RQ (Debian: python3-rq): job queue: results, a dependency, a job that is retried and fails
import os

from redis import Redis
from rq import Queue, Retry, SimpleWorker

connection = Redis("127.0.0.1", int(os.environ["PORT"]))
queue = Queue(connection=connection)
jobs = [queue.enqueue("operator.mul", n, n) for n in range(10)]
last = queue.enqueue("operator.neg", 1, depends_on=jobs)
hopeless = queue.enqueue("operator.truediv", 1, 0, retry=Retry(2))
assert last.is_deferred
SimpleWorker([queue], connection=connection).work(burst=True)
assert [job.latest_result().return_value for job in jobs] == [n * n for n in range(10)]
assert last.latest_result().return_value == -1
assert queue.failed_job_registry.get_job_ids() == [hopeless.id]
assert "ZeroDivisionError" in hopeless.latest_result().exc_string
