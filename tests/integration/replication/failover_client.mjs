// A cluster client for failover.py: node failover_client.mjs ioredis|node-redis HOST:PORT...
// Each line of the input is a command in JSON, and is answered by a line [outcome, reply].
import { createInterface } from 'node:readline';

const [name, ...addresses] = process.argv.slice(2);
const nodes = addresses.map((address) => address.split(':')).map(([host, port]) => ({ host, port: Number(port) }));
const timeouts = { connectTimeout: 500, socketTimeout: 500 };

async function ioredis() {
  const { default: Redis } = await import('ioredis');
  const cluster = new Redis.Cluster(nodes, {
    retryDelayOnFailover: 0, // Otherwise it resends the commands in flight when a connection breaks.
    slotsRefreshTimeout: 500,
    redisOptions: timeouts,
  });
  cluster.on('error', () => {});
  return [([command, ...rest]) => cluster[command.toLowerCase()](...rest), Redis.ReplyError];
}

async function nodeRedis() {
  const { createCluster, ErrorReply } = await import('redis');
  const cluster = createCluster({
    rootNodes: nodes.map((socket) => ({ socket })),
    topologyRefreshOnReconnectionAttemptStrategy: 100,
    defaults: { disableOfflineQueue: true, socket: { ...timeouts, reconnectStrategy: 100 } },
  });
  await cluster.on('error', () => {}).connect();
  // node-redis stays with a partitioned member as long as that member replies at all, so its user has to
  // reconnect.
  const isStuck = (error) => error.message.startsWith('CLUSTERDOWN');
  let refusals = 0;
  async function call(words) {
    if (refusals === 20) {
      cluster.destroy();
      await cluster.connect();
      refusals = 0;
    }
    const reply = cluster.sendCommand(words[1], false, words);
    refusals = await reply.then(() => 0, (error) => (isStuck(error) ? refusals + 1 : 0));
    return reply;
  }
  return [call, ErrorReply];
}

const [call, ErrorReply] = await (name === 'ioredis' ? ioredis() : nodeRedis());
for await (const line of createInterface({ input: process.stdin })) {
  const result = await call(JSON.parse(line)).then(
    (reply) => ['done', reply],
    (error) => [error instanceof ErrorReply ? 'refused' : 'unknown', String(error)],
  );
  console.log(JSON.stringify(result));
}
process.exit();
