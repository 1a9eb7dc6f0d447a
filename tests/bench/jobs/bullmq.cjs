// The BullMQ application of bench_jobs.py. It adds $JOBS jobs, 20 at a time, and exits when two workers have run them.
const { Queue, Worker } = require("bullmq");

const BURST = 20;
const count = Number(process.env.JOBS);
const connection = { host: "127.0.0.1", port: Number(process.env.PORT) };

async function main() {
  const queue = new Queue("bench", { connection });
  const workers = Array.from({ length: 2 }, () => new Worker("bench", async () => 1, { connection, concurrency: BURST }));
  let left = count;
  for (const worker of workers) worker.on("completed", () => --left === 0 && process.exit(0));
  for (const client of [queue, ...workers]) await client.waitUntilReady();
  const add = () => queue.add("job", { payload: "p".repeat(200) }, { removeOnComplete: 1000 });
  for (let added = 0; added < count; added += BURST) await Promise.all(Array.from({ length: BURST }, add));
}

main();
