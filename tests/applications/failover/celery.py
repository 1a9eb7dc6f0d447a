# Celery (conda-forge: celery=5.6 redis-py=7.4 python=3.11): task queue: one worker with two processes
# Debian's Celery 5.2 can stop fetching tasks after it has reconnected, also with Redis (celery/celery#8030).
import subprocess
import sys

from celery import Celery
from jobs import DB, PORT, SENTINELS, say, submit_for_ever
from kombu.transport.virtual import Transport

if PORT:
    app = Celery(broker="redis://127.0.0.1:%s/%d" % (PORT, DB))
else:
    app = Celery(broker=";".join("sentinel://%s:%d/%d" % (*address, DB) for address in SENTINELS))
    app.conf.broker_transport_options = {"master_name": "mymaster"}


@app.task(name="job")
def job(number):
    say("done", number)


def submit(number):
    job.delay(number)
    say("sent", number)


def report_and_deliver(transport, message, queue, deliver=Transport._deliver):
    """Only observes which jobs reach the worker, because Celery has no signal at this point."""
    if message.get("headers", {}).get("task") == "job":
        say("fetched", message["headers"]["argsrepr"].strip("(,)"))
    deliver(transport, message, queue)


if sys.argv[1:]:
    Transport._deliver = report_and_deliver
    app.worker_main(sys.argv[1:])
else:
    subprocess.Popen([sys.executable, __file__, "worker", "--concurrency=2"])
    submit_for_ever(submit)
