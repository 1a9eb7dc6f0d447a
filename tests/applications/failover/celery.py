# Celery (Debian: python3-celery python3-redis): task queue: one worker with two processes
import subprocess
import sys

from celery import Celery
from jobs import DB, PORT, SENTINELS, say, submit_for_ever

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


if sys.argv[1:]:
    app.worker_main(sys.argv[1:])
else:
    subprocess.Popen([sys.executable, __file__, "worker", "--concurrency=2"])
    submit_for_ever(submit)
