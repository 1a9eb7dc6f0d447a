// Redlock (npm: redlock): lock: four clients take, extend and release it
import Redlock from "redlock";
import { countUnderLock } from "../support.mjs";

await countUnderLock(async (client, steps) => {
  const locks = new Redlock([client], { retryCount: -1, retryDelay: 5, retryJitter: 5 });
  const lock = await locks.acquire(["lock"], 600_000);
  await steps();
  await (await lock.extend(600_000)).release();
});
process.exit();
