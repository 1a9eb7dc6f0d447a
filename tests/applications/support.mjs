// Helpers that the programs for node share.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import Redis from "ioredis";

export const address = { host: "127.0.0.1", port: Number(process.env.PORT) };
// By default, the clients ask for a feature of Redis Enterprise and ignore the error, which Redis 8.8 also returns. The
// tests count every error, so they turn that request off.
const maintNotifications = "disabled";
export const ioredisOptions = { ...address, maintNotifications };
export const nodeRedisOptions = { socket: address, maintNotifications };
export const connect = () => new Redis(ioredisOptions);
export const numbers = (count) => [...Array(count).keys()];
export const sorted = (list) => list.sort((a, b) => a - b);
export const atOnce = (count, task) => Promise.all(numbers(count).map(task));

/** Returns the first argument of each of the next `count` such events. */
export function collect(emitter, event, count) {
  const seen = [];
  return new Promise((resolve) => emitter.on(event, (value) => seen.push(value) === count && resolve(seen)));
}

/** Starts a web server on a free port, and returns it with its URL. */
export async function serve(handler) {
  const server = createServer(handler).listen(0, "127.0.0.1");
  await once(server, "listening");
  return [server, `http://127.0.0.1:${server.address().port}`];
}

/** Four clients count in two steps, which loses counts unless `exclusively(client, steps)` keeps the others out. */
export async function countUnderLock(exclusively) {
  await atOnce(4, async () => {
    const client = connect();
    for (const _ of numbers(20))
      await exclusively(client, async () => client.set("count", Number(await client.get("count")) + 1));
  });
  const client = connect();
  assert.equal(await client.get("count"), "80");
  assert.deepEqual(await client.keys("*"), ["count"], "the lock is given back");
}

/** Runs two Socket.IO servers. What one sends to a room must reach the client of the other, in order. */
export async function broadcast(makeAdapter, whenListening) {
  const [{ Server }, { io }] = await Promise.all([import("socket.io"), import("socket.io-client")]);
  const [[near, url], [far]] = await atOnce(2, async () => {
    const [http, url] = await serve();
    return [new Server(http, { adapter: makeAdapter() }), url];
  });
  const visitor = io(url, { transports: ["websocket"] });
  const [socket] = await once(near, "connection");
  await socket.join("news");
  await whenListening();
  const heard = collect(visitor, "item", 50);
  for (const number of numbers(50)) {
    far.to("elsewhere").emit("item", -1);
    far.to("news").emit("item", number);
  }
  assert.deepEqual(await heard, numbers(50));
}
