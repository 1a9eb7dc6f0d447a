// Redis OM (npm: redis-om): objects saved, and searched by a field
import assert from "node:assert/strict";
import { createClient } from "redis";
import { Repository, Schema } from "redis-om";
import { address } from "../support.mjs";

const schema = new Schema("city", { country: { type: "string" } }, { dataStructure: "HASH" });
const cities = new Repository(schema, await createClient({ socket: address }).connect());
await cities.createIndex();
await cities.save("lima", { country: "Peru" });
assert.equal(await cities.search().where("country").equals("Peru").return.count(), 1);
process.exit();
