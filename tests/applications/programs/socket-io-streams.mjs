// Socket.IO's streams adapter (npm: @socket.io/redis-streams-adapter): broadcast to a room across two web servers
import { createAdapter } from "@socket.io/redis-streams-adapter";
import { broadcast, connect } from "../support.mjs";

const client = connect();
await broadcast(
  () => createAdapter(connect()),
  async () => {
    while (!(await client.info("clients")).includes("blocked_clients:2"));
  },
);
process.exit();
