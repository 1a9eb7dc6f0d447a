// BullMQ (npm: bullmq): job queue: one worker
import { Queue, Worker } from "bullmq";
import { complain, connection, submitForEver } from "../jobs.mjs";

new Worker("jobs", async (job) => console.log(`done ${job.data.number}`), { connection }).on("error", complain);
const queue = new Queue("jobs", { connection }).on("error", complain);
await submitForEver(async (number) => {
  await queue.add("job", { number });
  console.log(`sent ${number}`);
});
