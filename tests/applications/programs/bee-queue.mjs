// Bee-Queue (npm: bee-queue): job queue: three workers, delays, results as events
import assert from "node:assert/strict";
import Queue from "bee-queue";
import { address, atOnce, collect, numbers } from "../support.mjs";

const open = (options) => new Queue("squares", { redis: address, ...options }).ready();
await atOnce(3, async () => (await open({ activateDelayedJobs: true })).process(4, async (job) => job.data.n ** 2));
const queue = await open({ isWorker: false });
const succeeded = collect(queue, "job succeeded", 200);
await queue.saveAll(numbers(200).map((n) => queue.createJob({ n }).delayUntil(Date.now() + (n % 7 ? 0 : 20))));
assert.equal(new Set(await succeeded).size, 200);
assert.equal((await queue.checkHealth()).succeeded, 200);
process.exit();
