// rate-limiter-flexible (npm: rate-limiter-flexible): rate limiter: admits 50 of 200 requests from four connections
import assert from "node:assert/strict";
import { RateLimiterRedis } from "rate-limiter-flexible";
import { atOnce, connect, numbers, sorted } from "../support.mjs";

const limiters = numbers(4).map(() => new RateLimiterRedis({ storeClient: connect(), points: 50, duration: 600 }));
const left = [];
await atOnce(200, (n) =>
  limiters[n % 4].consume("ada").then(
    (passed) => left.push(passed.remainingPoints),
    (refusal) => assert.ok(refusal.msBeforeNext > 0, refusal),
  ),
);
assert.deepEqual(sorted(left), numbers(50));
assert.equal((await limiters[0].consume("bob")).remainingPoints, 49);
process.exit();
