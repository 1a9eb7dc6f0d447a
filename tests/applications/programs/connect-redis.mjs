// connect-redis (npm: connect-redis): Express sessions: create, look up, count, clear
import assert from "node:assert/strict";
import { RedisStore } from "connect-redis";
import express from "express";
import session from "express-session";
import { createClient } from "redis";
import { nodeRedisOptions, serve } from "../support.mjs";

const store = new RedisStore({ client: await createClient(nodeRedisOptions).connect() });
const site = express().use(session({ store, secret: "of a test", resave: false, saveUninitialized: false }));
site.get("/", ({ session }, response) => response.json((session.visits = (session.visits ?? 0) + 1)));
const [, url] = await serve(site);
const first = await fetch(url);
const again = async () => (await fetch(url, { headers: { cookie: first.headers.get("set-cookie") } })).json();
assert.deepEqual([await first.json(), await again(), await again(), await store.length()], [1, 2, 3, 1]);
await store.clear();
assert.equal(await again(), 1);
process.exit();
