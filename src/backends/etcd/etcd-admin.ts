/** A connection to one etcd node, for administration and not for locks. */
import { randomBytes } from 'node:crypto';
import { after, delay, nowMs } from '../../base/clock.js';
import { Deadlines } from '../../base/deadlines.js';
import { LockbenchError, type EtcdKey, type Failure } from '../../contract/index.js';
import type { Admin } from '../../servers/admin-commands.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import {
  createRequest,
  createdIn,
  deleteRequest,
  keysIn,
  leaseMessage,
  membersIn,
  paths,
  rangeRequest,
  statusIn,
  type EtcdMember,
  type Status,
} from './etcd-messages.js';
import { GrpcChannel, type GrpcAnswer } from './grpc.js';
import { encode, Message } from './protobuf.js';

export interface EtcdAdmin extends Admin {
  status(): Promise<Status>;
  members(): Promise<readonly EtcdMember[]>;
  addMember(peerUrl: string): Promise<readonly EtcdMember[]>;
  removeMember(id: bigint): Promise<void>;
  /** Makes another member the leader. Only the leader accepts this request. */
  moveLeader(id: bigint): Promise<void>;
  keysWith(prefix: string): Promise<readonly string[]>;
  /** Returns the keys with this prefix from the node's local data. Unlike `keysWith`, this asks no other node. */
  localKeysWith(prefix: string): Promise<readonly string[]>;
  allKeys(): Promise<readonly EtcdKey[]>;
  leases(): Promise<readonly bigint[]>;
  /** Returns the remaining time of a lease, or -1 if it has ended. */
  secondsLeft(lease: bigint): Promise<number>;
  removeKeysWith(prefix: string): Promise<void>;
  /** Creates a lease. etcd may grant a longer TTL than requested. */
  grant(ttlSeconds: number): Promise<{ readonly lease: bigint; readonly ttlSeconds: number }>;
  renew(lease: bigint): Promise<void>;
  /** Ends a lease, and deletes its keys. */
  revoke(lease: bigint): Promise<void>;
  /** Creates a key and returns its `create_revision`. The key must not exist yet. */
  createKey(key: string, lease: bigint): Promise<bigint>;
  /** Returns the etcd create revision of a key, or null if the key does not exist. */
  revisionOf(key: string): Promise<bigint | null>;
}

const refusalHints = {
  NOPERM: 'lockbench cannot log in to etcd. Use a cluster without authentication.',
  OOM: 'Free space with "etcdctl compact" and "etcdctl defrag", and then run "etcdctl alarm disarm".',
} as const;

const leaderPollMs = 20;

/** Returns a random lease ID, which is a number of 63 bits. */
function newLease(): bigint {
  return randomBytes(8).readBigUInt64BE() >> 1n;
}

/**
 * Opens an administrative connection to one etcd node.
 * @param timeoutMs Timeout for connecting, for each later request, and for the wait until the node knows a leader.
 */
export async function openEtcdAdmin(endpoint: NodeEndpoint, timeoutMs: number): Promise<EtcdAdmin> {
  const deadlines = new Deadlines();
  const lostListeners = new Set<() => void>();
  let closing = false;
  const close = (): void => {
    closing = true;
    deadlines.close();
    channel.close();
  };
  const place = `etcd at ${endpoint.host}:${endpoint.port}`;
  const unreachable = (text: string): LockbenchError =>
    new LockbenchError(
      'UNREACHABLE',
      text,
      'Check that etcd is running at this address. Use its client port, which is usually 2379.',
    );
  const requestError = ({ code, message }: Failure): LockbenchError =>
    code === 'NOPERM' || code === 'OOM'
      ? new LockbenchError('NO_PERMISSION', `${place} refuses requests: ${message}`, refusalHints[code])
      : unreachable(`a request to ${place} failed: ${message}`);
  const connectionLost = (): void => {
    if (closing) return;
    close();
    for (const listener of lostListeners) listener();
  };
  const { promise: opening, resolve: opened } = Promise.withResolvers<'up' | 'refused' | 'silent'>();
  const channel = new GrpcChannel(endpoint, timeoutMs, deadlines, {
    up: () => opened('up'),
    refused: () => opened('refused'),
    down: connectionLost,
  });
  const stopTimer = after(timeoutMs, () => opened('silent'));
  const how = await opening;
  stopTimer();
  if (how !== 'up') {
    close();
    throw unreachable(
      how === 'refused' ? `${place} refuses the connection` : `${place} did not reply within ${timeoutMs} ms`,
    );
  }
  const ask = async (path: string, message: Buffer): Promise<Message> => {
    const untilMs = nowMs() + timeoutMs;
    for (;;) {
      const answer = await new Promise<GrpcAnswer>((resolve) => channel.call(path, message, timeoutMs, resolve));
      if (answer.failure === null) return new Message(answer.message);
      // A healthy node refuses all requests during an election, and for a moment after it has lost its leadership.
      const lacksLeader = answer.failure.fate === 'not-executed' && answer.failure.message.includes('no leader');
      if (!lacksLeader || nowMs() >= untilMs) throw requestError(answer.failure);
      await delay(leaderPollMs);
    }
  };
  const status = async (): Promise<Status> => statusIn(await ask(paths.status, encode()));
  const keys = async (prefix: string, local: boolean): Promise<readonly string[]> =>
    keysIn(await ask(paths.range, rangeRequest({ prefix, local }))).map(({ key }) => key);
  try {
    await status();
  } catch (error) {
    close();
    throw error;
  }
  return {
    call: (name) => Promise.reject(new LockbenchError('BAD_PLAN', `lockbench cannot send the command ${name} to etcd`)),
    status,
    members: async () => membersIn(await ask(paths.members, encode())),
    async addMember(peerUrl) {
      const answer = await ask(paths.memberAdd, encode([1, peerUrl]));
      // Field 3 of the answer is the list of all members, including the new one.
      return answer.messages(3).map((one) => ({ id: one.integer(1), name: one.text(2), peerUrls: one.texts(3) }));
    },
    removeMember: async (id) => {
      await ask(paths.memberRemove, leaseMessage.named(id));
    },
    moveLeader: async (id) => {
      await ask(paths.moveLeader, leaseMessage.named(id));
    },
    keysWith: (prefix) => keys(prefix, false),
    localKeysWith: (prefix) => keys(prefix, true),
    // In etcd, the range from the zero byte to the zero byte means all keys.
    allKeys: async () => keysIn(await ask(paths.range, encode([1, '\0'], [2, '\0']))),
    leases: async () => (await ask(paths.leases, encode())).messages(2).map((one) => one.integer(1)),
    async secondsLeft(lease) {
      const answer = await ask(paths.timeToLive, leaseMessage.named(lease));
      return Number(BigInt.asIntN(64, answer.integer(3)));
    },
    async grant(ttlSeconds) {
      const lease = newLease();
      return {
        lease,
        ttlSeconds: leaseMessage.ttlSecondsIn(await ask(paths.grant, leaseMessage.grant(lease, ttlSeconds))),
      };
    },
    async renew(lease) {
      await ask(paths.keepAlive, leaseMessage.named(lease));
    },
    async revoke(lease) {
      await ask(paths.revoke, leaseMessage.named(lease));
    },
    async createKey(key, lease) {
      const { youngest } = createdIn(await ask(paths.txn, createRequest(key, lease, key)));
      return youngest[0]!.createRevision;
    },
    revisionOf: async (key) =>
      keysIn(await ask(paths.range, rangeRequest({ prefix: key }))).find((one) => one.key === key)?.createRevision ??
      null,
    removeKeysWith: async (prefix) => {
      await ask(paths.deleteRange, deleteRequest(prefix));
    },
    onLost: (listener) => void lostListeners.add(listener),
    close,
  };
}
