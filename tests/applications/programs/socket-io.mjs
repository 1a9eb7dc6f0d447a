// Socket.IO's Redis adapter (npm: @socket.io/redis-adapter): broadcast to a room across two web servers
import { createAdapter } from "@socket.io/redis-adapter";
import { broadcast, connect } from "../support.mjs";

const subscribers = [connect(), connect()];
const unused = [...subscribers];
await Promise.all(subscribers.map((each) => each.ping()));
await broadcast(
  () => createAdapter(connect(), unused.pop()),
  () => Promise.all(subscribers.map((each) => each.ping())), // answered behind their SUBSCRIBE
);
process.exit();
