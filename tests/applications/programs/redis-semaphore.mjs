// redis-semaphore (npm: redis-semaphore): semaphore: four clients each request two of three permits
import { MultiSemaphore } from "redis-semaphore";
import { countUnderLock } from "../support.mjs";

await countUnderLock(async (client, steps) => {
  const permits = new MultiSemaphore(client, "permits", 3, 2, { lockTimeout: 600_000, acquireTimeout: 600_000 });
  await permits.acquire();
  await steps();
  await permits.release();
});
process.exit();
