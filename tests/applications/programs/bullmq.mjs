// BullMQ (npm: bullmq): job queue: three workers, priorities, delays, retries, a flow, a schedule, a stalled job
import assert from "node:assert/strict";
import { once } from "node:events";
import { FlowProducer, Queue, QueueEvents, Worker } from "bullmq";
import { atOnce, collect, ioredisOptions as connection, numbers, sorted } from "../support.mjs";

const open = (name) => new Queue(name, { connection });
const work = (name, task, options) => new Worker(name, task, { connection, ...options });
const completions = (name, count) => collect(new QueueEvents(name, { connection, lastEventId: "0" }), "completed", count);

async function everyJobIsDoneOnce() {
  const queue = open("many");
  const done = [];
  const task = async (job) => {
    if (job.data.n % 10 === 0 && job.attemptsMade === 0) throw new Error("once more");
    done.push(job.data.n);
  };
  numbers(3).forEach(() => work("many", task, { concurrency: 4 }));
  await atOnce(60, (n) => queue.add("job", { n }, { attempts: 2, priority: n % 3, delay: n % 7 ? 0 : 20 }));
  await completions("many", 60);
  assert.deepEqual(sorted(done), numbers(60));
  assert.deepEqual(await queue.getJobCounts("completed", "failed", "active"), { completed: 60, failed: 0, active: 0 });
}

async function aParentWaitsForItsChildren() {
  work("parts", async (job) => job.data.n ** 2);
  work("sums", async (job) => Object.values(await job.getChildrenValues()).reduce((a, b) => a + b));
  const children = numbers(4).map((n) => ({ name: "square", queueName: "parts", data: { n } }));
  await new FlowProducer({ connection }).add({ name: "sum", queueName: "sums", children });
  assert.equal((await completions("sums", 1))[0].returnvalue, 14);
}

async function aScheduleRepeats() {
  work("ticks", async () => {});
  await open("ticks").upsertJobScheduler("tick", { every: 50, limit: 3 });
  await completions("ticks", 3);
}

async function anAbandonedJobComesBack() {
  const { id } = await open("stalls").add("job", {});
  assert.equal((await work("stalls", null, { lockDuration: 20 }).getNextJob("token")).id, id);
  const [job] = await once(work("stalls", async () => {}, { stalledInterval: 50 }), "completed");
  assert.deepEqual([job.id, job.attemptsStarted], [id, 2]);
}

await Promise.all([everyJobIsDoneOnce(), aParentWaitsForItsChildren(), aScheduleRepeats(), anAbandonedJobComesBack()]);
process.exit();
