// Bottleneck (npm: bottleneck): throttle: three schedulers share two slots and one quota
import assert from "node:assert/strict";
import Bottleneck from "bottleneck";
import { atOnce, connect, ioredisOptions, numbers } from "../support.mjs";

const options = { id: "api", datastore: "ioredis", clientOptions: ioredisOptions, maxConcurrent: 2, reservoir: 100 };
const schedulers = numbers(3).map(() => new Bottleneck(options));
const client = connect();
await atOnce(3, (n) => schedulers[n].ready());
await atOnce(60, (n) =>
  schedulers[n % 3].schedule(async () => {
    assert.ok((await client.incr("running")) <= 2);
    await client.decr("running");
  }),
);
assert.equal(await schedulers[0].currentReservoir(), 40);
process.exit();
