import type {
  AcquireOutcome,
  AcquireRequest,
  Backlog,
  Claims,
  ExtendOutcome,
  Grant,
  Options,
  ReleaseOutcome,
  RetryPolicy,
  Topology,
  StrategyPlan,
} from '../../contract/index.js';
import type { TcpProxy } from '../../faults/proxy/proxy.js';
import { listPlugins } from '../../user-code/plugins.js';

export interface ConformCase {
  readonly name: string;
  /** The behaviour that is tested, as one sentence in the present tense. */
  readonly behaviour: string;
  readonly source: string;
  /**
   * Guarantees that the test case checks, such as `expires`. A failure counts only if the lock claims to give all of
   * them.
   */
  readonly claims: readonly (keyof Claims)[];
  readonly needs?: Needs;
  /**
   * Runs the test. Rejects with a Violation if the lock fails, or with NotApplicable if this lock cannot be tested in
   * this way.
   */
  run(world: CaseContext): Promise<void>;
}

/** Requirements of a test case. If one of them is not met, the test case is skipped. */
export interface Needs {
  readonly masters?: number;
  readonly control?: true;
  readonly replicas?: true;
  /** True if the test case needs a lock that expires after a fixed time. */
  readonly ttl?: true;
}

export interface CaseGroup {
  readonly name: string;
  readonly help: string;
  readonly cases: readonly ConformCase[];
}

export interface CaseContext {
  readonly topology: Topology;
  readonly claims: Claims;
  readonly options: Options;
  /** True if the lock keeps its owner tokens internally. A test then cannot fake a token by changing the grant. */
  readonly hasOwnTokens: boolean;
  /** The servers that store the lock: several independent masters, or a single server. */
  readonly masters: readonly ControlledServer[];
  /** All running masters, including spare ones for test cases that need more servers. */
  readonly allMasters: readonly ControlledServer[];
  readonly replicas: readonly ControlledServer[];
  readonly quorum: number;
  freshKey(label?: string): string;
  /** Returns `ms`, or the shortest TTL that the lock accepts if `ms` is too short. */
  ttl(ms: number): number;
  /** Opens a new client of the lock. It is closed automatically when the test case ends. */
  open(options?: OpenOptions): Promise<Client>;
  /** Starts a TCP proxy in front of each server. The proxies can delay or drop messages. */
  proxies(servers?: readonly ControlledServer[]): Promise<readonly TcpProxy[]>;
  /** Starts a client in another process. The process is killed when the test case ends. */
  process(options?: Pick<OpenOptions, 'answerWaitMs'>): Promise<OtherProcess>;
  /** Returns the lock's guarantees when it runs on `nodes` masters. Returns null if that number is not supported. */
  claimsWith(nodes: number): Claims | null;
  /** Simulates another client that holds the lock, by writing a different value to the lock's key. */
  occupy(server: ControlledServer, key: string): Promise<void>;
  valuesOf(key: string, servers?: readonly ControlledServer[]): Promise<readonly (string | null)[]>;
  /**
   * Returns the remaining TTL of the lock on each server, in ms. -1 means that the lock never expires, and -2 means
   * that there is no lock.
   */
  ttlsOf(key: string): Promise<readonly number[]>;
  /** Deletes the lock on all servers without notifying the holder. */
  remove(key: string): Promise<void>;
  /**
   * Returns the keys that are still on the servers after all locks were released. Example: "master 2: conform:key:1"
   */
  keysLeft(): Promise<readonly string[]>;
  flushScripts(): Promise<void>;
}

export interface OpenOptions {
  /** TCP proxies through which the client connects, one for each server. Default: direct connections. */
  readonly through?: readonly TcpProxy[];
  /** Number of servers that the client uses. Default: all servers of the lock. */
  readonly nodes?: number;
  /** Timeout of a server request, in ms. Ignored if the lock has no option for this timeout. */
  readonly answerWaitMs?: number;
  readonly options?: Options;
  readonly retry?: RetryPolicy;
}

export interface Client {
  /** Maximum time in ms that a call such as `acquire` may take if the servers do not answer. */
  readonly boundMs: number;
  /** True after a wait, a short lease or a slow call. A busy machine can change the result of those. */
  readonly dependsOnTime: boolean;
  /** Tries to acquire the lock. By default, tries only once and requests a TTL of 5 s. */
  acquire(key: string, ask?: Partial<AcquireRequest>): Promise<AcquireOutcome>;
  /** Acquires the lock and returns the grant. Throws a Violation if another client holds the lock. */
  hold(key: string, ask?: Partial<AcquireRequest>): Promise<Grant>;
  release(grant: Grant): Promise<ReleaseOutcome>;
  /** Extends the lease. Throws NotApplicable if the lock does not support this. */
  extend(grant: Grant, ttlMs: number): Promise<ExtendOutcome>;
  quiesce(): Promise<void>;
  /** Resolves when the servers have answered all commands of this client. */
  answered(): Promise<void>;
  backlog(): Backlog;
  commands(): number;
  connected(): Promise<void>;
  close(): Promise<void>;
}

export interface ControlledServer {
  readonly name: string;
  call(name: string, ...args: readonly (string | number)[]): Promise<unknown>;
  /** Pauses the server process with SIGSTOP. The connections stay open, but the server does not answer. */
  freeze(): Promise<void>;
  thaw(): void;
  /** Kills the server process with SIGKILL. With `kept`, the server first writes its data to disk. */
  crash(data?: 'kept' | 'lost'): Promise<void>;
  restart(): Promise<void>;
}

export interface Interval {
  readonly enterMs: number;
  readonly leaveMs: number;
  readonly validUntilMs: number;
}

export interface Contention {
  readonly key: string;
  readonly cycles: number;
  readonly startMs: number;
  /** TTL of each lock. Default: 5000 ms. */
  readonly ttlMs?: number;
}

export interface OtherProcess {
  /** Acquires the lock and keeps it. Resolves with the time at which the lock expires. */
  hold(key: string, ttlMs: number): Promise<number>;
  /**
   * Acquires and releases the lock several times. Returns the start and the end of each period in which the client held
   * the lock.
   */
  contend(order: Contention): Promise<readonly Interval[]>;
  /** Like `contend`, but resolves as soon as the first lock request has reached the servers. */
  enqueue(order: Contention): Promise<{ readonly pending: Promise<readonly Interval[]> }>;
  freeze(): void;
  kill(): Promise<void>;
}

/**
 * A lock that is tested, with its options and its type of servers. Contains only plain data, because it is sent to a
 * child process.
 */
export type LockUnderTest = Pick<
  StrategyPlan,
  | 'label'
  | 'name'
  | 'file'
  | 'env'
  | 'envValues'
  | 'options'
  | 'backend'
  | 'library'
  | 'client'
  | 'topology'
  | 'claims'
  | 'retry'
>;

/** Name of the test case that runs first. It acquires a free lock. If it fails, the other test cases are skipped. */
export const firstCase = 'grants-a-free-lock';

export async function listCases(): Promise<readonly ConformCase[]> {
  const groups = await listPlugins<CaseGroup>('conformance case');
  const cases = groups.flatMap((group) => group.cases);
  return [...cases.filter(({ name }) => name === firstCase), ...cases.filter(({ name }) => name !== firstCase)];
}

/** Guarantees that are tested only if a lock explicitly claims them. All others are tested by default. */
const optInClaims: readonly (keyof Claims)[] = ['fifo'];

export function missingClaims({ claims: needed }: ConformCase, claims: Claims): readonly (keyof Claims)[] {
  return needed.filter((claim) => {
    const claimed = claims[claim];
    return claimed === false || claimed === 0 || (claimed === undefined && optInClaims.includes(claim));
  });
}
