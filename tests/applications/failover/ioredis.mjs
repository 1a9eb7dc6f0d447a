// ioredis (npm: ioredis): writes keys and reads them back
import Redis from "ioredis";
import { complain, connection, submitForEver } from "../jobs.mjs";

const client = new Redis(connection).on("error", complain);
const unread = [];

// Each acknowledged key is read after the next write, which may go to a new leader.
await submitForEver(async (number) => {
  await client.set(`job:${number}`, number);
  console.log(`sent ${number}`);
  for (unread.push(number); unread.length > 1; unread.shift())
    if ((await client.get(`job:${unread[0]}`)) === String(unread[0])) console.log(`done ${unread[0]}`);
});
