// The application of moving_in.py: BullMQ, expiring keys, scripts and a stream.
// It reads the lines "start PORT [cluster]", "work SECONDS", "stop" and "check", and answers each with "done".
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { createInterface } from "node:readline";
import { Queue, Worker } from "bullmq";
import Redis from "ioredis";

const QUEUES = ["{a}", "{b}", "{c}"]; // A cluster of three masters has one on each.
const TRANSFER = "redis.call('DECRBY', KEYS[1], ARGV[1]) redis.call('INCRBY', KEYS[2], ARGV[1]) redis.call('INCR', KEYS[3])";
const runs = []; // how often each job has run
const progress = new EventEmitter();
const rounds = Object.fromEntries(QUEUES.map((tag) => [tag, 0]));
let client, workers, loops, isRunning;

async function write(tag, queue) {
  const round = rounds[tag]++;
  await Promise.all([
    queue.add("job", { number: runs.push(0) - 1 }, { removeOnComplete: 100, delay: round % 10 ? 0 : 30 }),
    client.eval(TRANSFER, 3, `${tag}account${round % 7}`, `${tag}account${round % 5}`, `${tag}transfers`, round),
    client.set(`session${round % 5000}`, round, "PX", 20 + (round % 3000)),
    client.pexpire(`session${(round + 4990) % 5000}`, 1000),
    client.multi().incr(`${tag}rate${round % 50}`).pexpire(`${tag}rate${round % 50}`, 100, "NX").exec(),
    client.xadd(`${tag}events`, "MAXLEN", "~", 1000, "*", "round", round),
  ]);
  if (round === 0) await client.xgroup("CREATE", `${tag}events`, "readers", 0);
  const read = await client.xreadgroup("GROUP", "readers", "reader", "STREAMS", `${tag}events`, ">");
  if (round % 20) await client.xack(`${tag}events`, "readers", read[0][1][0][0]);
}

async function perform(job) {
  runs[job.data.number]++;
  progress.emit("job");
}

async function work(seconds) {
  for (const end = Date.now() + seconds * 1000; Date.now() < end; ) await once(progress, "job");
}

async function start(port, isCluster) {
  const address = { host: "127.0.0.1", port: Number(port) };
  client = isCluster ? new Redis.Cluster([address]) : new Redis({ ...address, maxRetriesPerRequest: null });
  workers = QUEUES.map((tag) => new Worker(tag, perform, { connection: client, concurrency: 4 }));
  const queues = QUEUES.map((tag) => new Queue(tag, { connection: client }));
  await Promise.all(QUEUES.map((tag, index) => write(tag, queues[index])));
  isRunning = true;
  loops = QUEUES.map(async (tag, index) => {
    while (isRunning) await write(tag, queues[index]);
  });
}

async function stop() {
  isRunning = false;
  await Promise.all([...loops, ...workers.map((worker) => worker.close())]);
  client.disconnect();
}

async function check() {
  isRunning = false;
  await Promise.all(loops);
  const signal = AbortSignal.timeout(90000);
  while (runs.includes(0) && !signal.aborted) await once(progress, "job", { signal }).catch(() => {});
  assert.equal(runs.filter((count) => count === 0).length, 0, "lost jobs");
  assert.equal(runs.filter((count) => count > 1).length, 0, "doubled jobs");
  for (const tag of QUEUES) {
    const balances = await client.mget([...Array(7).keys()].map((number) => `${tag}account${number}`));
    assert.equal(balances.reduce((sum, balance) => sum + Number(balance), 0), 0, "the sum of the accounts");
    assert.equal(Number(await client.get(`${tag}transfers`)), rounds[tag], "the number of transfers");
  }
  await stop();
}

for await (const line of createInterface({ input: process.stdin })) {
  const [command, ...words] = line.split(" ");
  await { start, work, stop, check }[command](...words);
  console.log("done", runs.length);
}
process.exit(0);
