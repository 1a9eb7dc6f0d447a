// Redis OM (npm: redis-om): object mapper: search by tag, text, number and location
import assert from "node:assert/strict";
import { createClient } from "redis";
import { Repository, Schema } from "redis-om";
import { nodeRedisOptions } from "../support.mjs";

const types = { country: "string", motto: "text", people: "number", coast: "boolean", place: "point", rivers: "string[]" };
const fields = Object.fromEntries(Object.entries(types).map(([name, type]) => [name, { type, sortable: type === "number" }]));
const schema = new Schema("city", fields, { dataStructure: "HASH" });
const cities = new Repository(schema, await createClient(nodeRedisOptions).connect());
await cities.createIndex();
const place = { longitude: -77, latitude: -12 };
await cities.save("lima", { country: "Peru", motto: "City of Kings", people: 9e6, coast: true, place, rivers: ["Rímac", "Lurín"] });
await cities.save("bissau", { country: "Guinea-Bissau", people: 5e5 });
const where = (field) => cities.search().where(field);
for (const search of [
  where("country").not.equals("Guinea-Bissau"),
  where("motto").matches("the king* city").and("coast").true(),
  where("people").gt(5e5).or("motto").matchesExactly("kings city"),
  where("place").inRadius((circle) => circle.origin(-77.1, -12).radius(20).kilometers),
  where("rivers").containsOneOf("Lurín", "Rio Geba"),
])
  assert.deepEqual((await search.return.all()).map((city) => city.country), ["Peru"]);
assert.equal((await cities.search().return.min("people")).people, 5e5);
assert.equal(await where("country").equals("Peru").return.count(), 1);
process.exit();
