// A lock with fencing tokens, whose waiters hear of each release. It sends its commands on a connection of its own.
import {
  acquireWithRetry,
  callGroup,
  fenceSuffix,
  Lease,
  noCancel,
  raising,
  raiseFence,
  takeAndMint,
  taking,
  WaitingRooms,
} from 'lockbench';

export default {
  name: 'fenced-lock',
  help: 'SET and INCR in one script, released by DEL and PUBLISH',
  engine: 'redis',
  clients: ['ioredis', 'node-redis'],
  topology: 'single',
  standingSuffixes: [fenceSuffix],
  options: {
    timeout: { kind: 'duration', default: 500, minMs: 1, maxMs: 60_000, help: 'how long an answer is waited for' },
  },
  scripts: [takeAndMint, raiseFence],
  judge: () => ({
    claims: { exclusion: true, expires: true, ownerRelease: false, toleratesDown: 0, toleratesLoss: 0, fences: true },
    ttl: { minMs: 1, maxMs: 86_400_000 },
  }),
  async open([node], env, { timeout }) {
    const rooms = new WaitingRooms(node, env, (key) => `${key}:free`);
    const { lane, giveBack } = await node.borrow(noCancel);
    if (lane.incarnation !== 1 || !lane.up) throw new Error(`the connection has the number ${lane.incarnation}`);
    return {
      async acquire(key, request) {
        const visit = rooms.visit(key);
        const attempt = async () => {
          visit.tries();
          const startMs = env.nowMs();
          const token = env.token();
          const commands = [taking(key, token, request.ttlMs), { name: 'PTTL', args: [key] }, raising(key, token, 1)];
          const { failure, reply } = await callGroup(lane, commands, timeout);
          if (failure !== null) return { kind: 'unknown', failure };
          const [count, leftMs] = reply;
          rooms.heldFor(key, leftMs);
          if (count === 0) return { kind: 'refused', why: 'busy' };
          return {
            kind: 'granted',
            grant: new Lease(key, token, startMs + request.ttlMs, startMs, BigInt(count)),
            decidedMs: env.nowMs(),
          };
        };
        try {
          return await acquireWithRetry(env, request, attempt, (delayMs, leftMs) =>
            visit.wait(delayMs, leftMs, request.cancel),
          );
        } finally {
          visit.leave();
        }
      },
      async release({ key }) {
        const { failure, reply } = await callGroup(
          lane,
          [
            { name: 'DEL', args: [key] },
            { name: 'PUBLISH', args: [`${key}:free`, ''] },
          ],
          timeout,
        );
        return failure === null ? { kind: reply[0] === 1 ? 'released' : 'lost' } : { kind: 'unknown', failure };
      },
      quiesce: () => lane.settled(),
      backlog: () => ({ pending: 0, peak: 0, dropped: 0 }),
      async close() {
        rooms.close();
        giveBack();
      },
    };
  },
};
