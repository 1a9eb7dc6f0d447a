// What the node programs of the failover campaign share.
import { setTimeout } from "node:timers/promises";

const { DB, PORT, SENTINELS } = process.env;
const addressOf = (port) => ({ host: "127.0.0.1", port: Number(port) });

export const connection = {
  db: Number(DB),
  ...(PORT ? addressOf(PORT) : { name: "mymaster", sentinels: SENTINELS.split(",").map(addressOf) }),
};
export const complain = (error) => console.log("error:", error.message);

export async function submitForEver(submit) {
  for (let number = 0; ; number++) {
    await submit(number).catch(complain);
    await setTimeout(50);
  }
}
