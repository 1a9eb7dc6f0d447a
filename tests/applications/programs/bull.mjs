// Bull (npm: bull): job queue: three workers, priorities, delays, retries, a rate limit, cleaning up
import assert from "node:assert/strict";
import Queue from "bull";
import { address, atOnce, numbers } from "../support.mjs";

const open = () => new Queue("squares", { redis: address, limiter: { max: 50, duration: 50 } });
for (const _ of numbers(3))
  open().process(4, async ({ data, attemptsMade }) => {
    if (data.n % 10 === 0 && attemptsMade === 0) throw new Error("once more");
    return data.n ** 2;
  });
const queue = open().setMaxListeners(0);
await atOnce(200, async (n) => {
  const job = await queue.add({ n }, { attempts: 2, priority: n % 3, delay: n % 7 ? 0 : 20 });
  assert.equal(await job.finished(), n ** 2);
});
assert.equal(await queue.getCompletedCount(), 200);
await queue.obliterate();
assert.equal(await queue.getCompletedCount(), 0);
process.exit();
