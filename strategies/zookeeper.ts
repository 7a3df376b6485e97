/**
 * A lock on ZooKeeper. Each client creates a node, and ZooKeeper numbers the nodes. The client with the lowest number
 * holds the lock, and every other client waits until the previous node is deleted. The lock has no TTL and ends with
 * the ZooKeeper session. Source: ZooKeeper documentation, "ZooKeeper Recipes and Solutions", sections "Locks" and
 * "Recoverable Errors and the GUID".
 */
import { CancelSource, noCancel } from '../src/base/cancel.js';
import type {
  AcquireOutcome,
  AcquireRequest,
  Backlog,
  Cancel,
  Grant,
  LockSession,
  LockStrategy,
  ReleaseOutcome,
  StrategyEnv,
  Topology,
  Znode,
  ZookeeperEnsemble,
  ZookeeperSession,
} from '../src/contract/index.js';
import { NodeRemovals } from './shared/node-removals.js';
import { acquireWithRetry, failedTry, type Try } from '../src/base/retry.js';
import { SessionLease } from './shared/session-lease.js';

interface ZookeeperOptions {
  readonly timeout: number;
}

interface OpenSession {
  readonly session: ZookeeperSession;
  readonly owed: NodeRemovals;
  readonly leases: Set<SessionLease>;
}

interface Acquisition {
  readonly request: AcquireRequest;
  readonly deadlineMs: number;
  queued: boolean;
}

const busy = { kind: 'refused', why: 'busy' } as const;
const unreachable = { kind: 'refused', why: 'unreachable' } as const;
/**
 * Number of attempts to create a node. An attempt fails if the parent node does not exist. The parent node is then
 * created before the next attempt.
 */
const createTries = 3;
/**
 * Timeout for connecting, as a multiple of the request timeout. Connecting takes longer than a request, because the
 * servers may have to elect a leader first.
 */
const connectTimeouts = 4;

class ZookeeperLocks implements LockSession {
  readonly #sessions = new Map<number, Promise<OpenSession>>();
  readonly #sessionOf = new WeakMap<Grant, OpenSession>();
  readonly #openSessions = new Set<OpenSession>();

  constructor(
    private readonly ensemble: ZookeeperEnsemble,
    private readonly env: StrategyEnv,
    private readonly options: ZookeeperOptions,
  ) {}

  acquire(key: string, request: AcquireRequest): Promise<AcquireOutcome> {
    const acquisition: Acquisition = { request, deadlineMs: this.env.nowMs() + request.waitMs, queued: false };
    return acquireWithRetry(this.env, request, () => this.#tryOnce(key, acquisition));
  }

  async #tryOnce(key: string, acquisition: Acquisition): Promise<Try> {
    acquisition.queued = false;
    const opened = await this.#sessionFor(acquisition);
    const connectDeadlineMs = Math.max(
      acquisition.deadlineMs,
      this.env.nowMs() + connectTimeouts * this.options.timeout,
    );
    if (
      opened === null ||
      !(await this.#waitForConnection(opened.session, connectDeadlineMs, acquisition.request.cancel))
    )
      return unreachable;
    const token = this.env.token();
    const parent = nodeOf(key);
    const node = await this.#joinQueue(opened, parent, `${token}-lock-`, acquisition);
    if ('kind' in node) return node;
    const outcome = await this.#awaitTurn(opened, parent, node, acquisition);
    if (outcome !== null) {
      opened.owed.remove(node.path);
      return outcome;
    }
    const decidedMs = this.env.nowMs();
    if (decidedMs >= opened.session.validUntilMs) {
      opened.owed.remove(node.path);
      return { kind: 'refused', why: 'too-late' };
    }
    const lease = new SessionLease(key, token, node.czxid, node.path, opened.session);
    opened.leases.add(lease);
    this.#sessionOf.set(lease, opened);
    return { kind: 'granted', grant: lease, decidedMs, queued: acquisition.queued };
  }

  /** Creates a node for this client and returns the node. If this fails, returns the reason. */
  async #joinQueue(
    opened: OpenSession,
    parent: string,
    prefix: string,
    acquisition: Acquisition,
  ): Promise<Znode | Try> {
    const { session, owed } = opened;
    const { timeout } = this.options;
    for (let i = 0; i < createTries; i += 1) {
      const { failure, value } = await session.create(`${parent}/${prefix}`, 'ephemeral-sequential', timeout);
      if (failure === null) return value;
      if (failure.refusal === 'no-node') {
        const { failure: refused } = await session.create(parent, 'persistent', timeout);
        if (refused !== null && refused.refusal !== 'node-exists') return failedTry(refused);
      } else if (failure.fate === 'not-executed') return unreachable;
      else {
        const found = await this.#findAgain(opened, parent, prefix, acquisition);
        if (found !== null) return found;
        owed.undo(parent, prefix);
        return { kind: 'unknown', failure };
      }
    }
    return busy;
  }

  /**
   * Checks whether an unanswered create request has created this client's node. Searches for the client's token in the
   * node names, as Apache Curator does (CURATOR-79). Returns null if the node is not found in time.
   */
  async #findAgain(
    { session, owed }: OpenSession,
    parent: string,
    prefix: string,
    acquisition: Acquisition,
  ): Promise<Znode | null> {
    while (await this.#canRetry(session, acquisition)) {
      const { failure, value } = await owed.find(parent, prefix);
      if (failure !== null) continue;
      if (value === null) return null;
      const found = await session.get(value, null, this.options.timeout);
      if (found.failure === null) return found.value;
      if (found.failure.refusal === 'no-node') return null;
    }
    return null;
  }

  /**
   * Waits until this client's node is first in the queue. Returns null on success, otherwise the reason for the
   * failure.
   * After a failure, the caller must delete the node.
   */
  async #awaitTurn(
    { session }: OpenSession,
    parent: string,
    own: Znode,
    acquisition: Acquisition,
  ): Promise<Try | null> {
    const { timeout } = this.options;
    for (;;) {
      const { failure, value: names } = await session.children(parent, timeout);
      if (failure !== null) {
        if (failure.refusal === 'no-node') return busy;
        if (await this.#canRetry(session, acquisition)) continue;
        return failedTry(failure);
      }
      const queue = inOrder(names);
      const position = queue.indexOf(own.path.slice(parent.length + 1));
      if (position === 0) return null;
      // `position` is -1 if the node of this client no longer exists, for example because the session has expired.
      if (position < 0 || this.#isOver(acquisition)) return busy;
      const wake = new CancelSource();
      const path = `${parent}/${queue[position - 1]}`;
      const onChange = (): void => wake.cancel();
      const before = await session.get(path, onChange, timeout);
      if (before.failure === null) {
        acquisition.queued = true;
        await this.#sleep(acquisition.deadlineMs, wake, acquisition.request.cancel);
        session.forget(path, onChange);
      } else if (before.failure.refusal !== 'no-node' && !(await this.#canRetry(session, acquisition))) return busy;
    }
  }

  #isOver({ deadlineMs, request }: Acquisition): boolean {
    return request.cancel.cancelled || this.env.nowMs() >= deadlineMs;
  }

  async #canRetry(session: ZookeeperSession, acquisition: Acquisition): Promise<boolean> {
    const connected = await this.#waitForConnection(session, acquisition.deadlineMs, acquisition.request.cancel);
    return connected && !this.#isOver(acquisition);
  }

  async #waitForConnection(session: ZookeeperSession, untilMs: number, cancel: Cancel): Promise<boolean> {
    while (session.state === 'disconnected' && !cancel.cancelled && this.env.nowMs() < untilMs) {
      const wake = new CancelSource();
      const stopListening = session.onEvent(() => wake.cancel());
      await this.#sleep(untilMs, wake, cancel);
      stopListening();
    }
    return session.state === 'connected';
  }

  async #sleep(untilMs: number, wake: CancelSource, cancel: Cancel): Promise<void> {
    const stopListening = cancel.onCancel(() => wake.cancel());
    await this.env.sleep(Math.max(0, untilMs - this.env.nowMs()), wake);
    stopListening();
  }

  async release(grant: Grant): Promise<ReleaseOutcome> {
    const lease = grant as SessionLease;
    const opened = this.#sessionOf.get(lease);
    if (opened === undefined) return { kind: 'lost' };
    opened.leases.delete(lease);
    lease.end();
    const { session, owed } = opened;
    // If the connection is broken, waits for a new connection, but only while the lease is valid. After that, the node
    // is deleted in the background.
    const connectDeadlineMs = Math.min(lease.validUntilMs, this.env.nowMs() + connectTimeouts * this.options.timeout);
    const isBack = (): Promise<boolean> => this.#waitForConnection(session, connectDeadlineMs, noCancel);
    const { failure } = await owed.release(lease.path, isBack);
    if (session.state === 'expired') return { kind: 'lost' };
    if (failure === null) return { kind: 'released' };
    const gone = failure.refusal === 'no-node' || failure.refusal === 'expired';
    return gone ? { kind: 'lost' } : { kind: 'unknown', failure };
  }

  /** Returns an open ZooKeeper session, or null if no session can be opened in time. */
  async #sessionFor({ request, deadlineMs }: Acquisition): Promise<OpenSession | null> {
    const { ttlMs, cancel } = request;
    let opening = this.#sessions.get(ttlMs);
    if (opening === undefined) {
      this.#sessions.set(ttlMs, (opening = this.#openSession(ttlMs)));
      opening.catch(() => this.#sessions.delete(ttlMs));
    }
    const giveUp = new CancelSource();
    const stopListening = cancel.onCancel(() => giveUp.cancel());
    const leftMs = Math.max(connectTimeouts * this.options.timeout, deadlineMs - this.env.nowMs());
    const timedOut = this.env.sleep(leftMs, giveUp).then(() => null);
    const opened = await Promise.race([opening.catch(() => null), timedOut]);
    stopListening();
    giveUp.cancel();
    return opened;
  }

  async #openSession(ttlMs: number): Promise<OpenSession> {
    const session = await this.ensemble.openSession(ttlMs);
    const leases = new Set<SessionLease>();
    const opened = { session, leases, owed: new NodeRemovals(session, this.options.timeout) };
    this.#openSessions.add(opened);
    session.onEvent((event) => {
      if (event !== 'lapsed' && event !== 'expired') return;
      for (const lease of leases) lease.lose();
      leases.clear();
      if (event === 'lapsed') return;
      this.#sessions.delete(ttlMs);
      this.#openSessions.delete(opened);
    });
    return opened;
  }

  async quiesce(): Promise<void> {
    await Promise.all([...this.#openSessions].map(({ owed }) => owed.quiesce()));
  }

  backlog(): Backlog {
    const each = [...this.#openSessions].map(({ owed }) => owed.backlog());
    const sum = (of: keyof Backlog): number => each.reduce((all, one) => all + one[of], 0);
    return { pending: sum('pending'), peak: sum('peak'), dropped: sum('dropped') };
  }

  async close(): Promise<void> {
    await Promise.all([...this.#openSessions].map(({ session }) => session.close()));
  }
}

/** Returns the path of the lock in ZooKeeper. Encodes characters that node names cannot contain, such as slashes. */
function nodeOf(key: string): string {
  const name = encodeURIComponent(Buffer.from(key).toString()).replaceAll('.', '%2E');
  return `/${name === '' ? '%' : name}`;
}

/**
 * Sorts node names by sequence number. After the number 2147483647, ZooKeeper continues with negative numbers, so a
 * normal comparison would be wrong.
 */
export function inOrder(names: readonly string[]): readonly string[] {
  const numbered = names.map((name) => [Number(/-lock-(\d{10}|-\d{9,10})$/.exec(name)?.[1] ?? NaN), name] as const);
  return numbered
    .filter(([number]) => !Number.isNaN(number))
    .sort(([a], [b]) => (a - b) | 0)
    .map(([, name]) => name);
}

function guarantees(_: ZookeeperOptions, { nodes }: Topology): ReturnType<LockStrategy['guarantees']> {
  const minority = Math.ceil(nodes / 2) - 1;
  return {
    claims: {
      exclusion: true,
      expires: true,
      ownerRelease: true,
      toleratesDown: minority,
      // Not safe if any server loses its data: that server and outdated servers could form a majority and forget locks.
      toleratesLoss: 0,
      fences: true,
      lease: 'session',
    },
    // Limits of the ZooKeeper servers that lockbench starts. Other servers may grant a longer or shorter session.
    ttl: { minMs: 400, maxMs: 60_000 },
  };
}

export default {
  name: 'zookeeper',
  help: 'FIFO lock on a ZooKeeper cluster, with fencing tokens',
  backend: 'zookeeper',
  topology: 'cluster',
  options: {
    timeout: {
      kind: 'duration',
      default: 500,
      minMs: 1,
      maxMs: 60_000,
      roundTrips: 8,
      help: 'timeout of each request to ZooKeeper',
    },
  },
  guarantees,
  open: (ensemble, env, options) => Promise.resolve(new ZookeeperLocks(ensemble, env, options)),
} satisfies LockStrategy<'zookeeper', ZookeeperOptions>;
