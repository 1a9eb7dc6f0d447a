// A job queue (npm: bullmq ioredis): one job and its worker, on the blitzdb-server at $PORT
import { Queue, Worker } from "bullmq";
const connection = { host: "127.0.0.1", port: process.env.PORT };
const worker = new Worker("mail", async (job) => console.log("welcome,", job.data.to), { connection });
worker.on("completed", () => process.exit());
await new Queue("mail", { connection }).add("welcome", { to: "Ada" }, { attempts: 3 });
