/** Runs test cases with real processes and real time, for locks that cannot be simulated. Many run concurrently. */
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { delay, nowMs, watchStalls } from '../../base/clock.js';
import { addressOf } from '../../user-code/connections.js';
import type { OtherServer } from '../../backends/other-servers.js';
import type { LockbenchError } from '../../contract/index.js';
import { keptText } from '../findings/describe.js';
import type { TraceOptions } from '../findings/findings.js';
import { tracedRunOf, type TracedRun } from '../findings/traced-run.js';
import { refuseUnusable } from '../findings/unusable-lock.js';
import { TestCaseDriver, processesOf } from '../test-cases/driver.js';
import {
  knowsExtend,
  learn,
  listedAfterMs,
  longestRealLeaseMs,
  type Learned,
  type Probe,
} from '../test-cases/facts.js';
import { faultKinds } from '../test-cases/faults.js';
import type { TestCaseHistory, LockProfile } from '../test-cases/history.js';
import type { StrictRules } from '../test-cases/evaluate.js';
import { outcomeOf, type Outcome } from '../test-cases/outcome.js';
import type { Runner } from '../findings/search.js';
import { lockNames, type TestCase } from '../test-cases/test-case.js';
import { ClientProcess, type ClientSetup } from './client-process.js';
import type { Opened } from './protocol.js';
import { RealStage } from './real-stage.js';
import type { StoredLocks } from './stored-locks.js';
import { protocols } from './protocol-proxy.js';
import { backends } from '../../backends/registry.js';

export interface RealSetup extends Pick<ClientSetup, 'strategy' | 'endpoints' | 'isExternal'> {
  /** Prefix of all lock names. */
  readonly keyPrefix: string;
  readonly signal: AbortSignal;
  onNote?(text: string): void;
}

const startAttempts = 3;
const mostAtOnce = 14;
/** The processes of one test case, with their spares and their share of the shared ones. */
const processesPerTestCase = 4;
/**
 * Number of concurrent clients in a shared process. One for every two test cases is enough, because clients are often
 * idle.
 */
const sharedClients = mostAtOnce / 2;
/** Maximum fault duration in ms, by fault name. `usual` is the default. */
const longestFaultMs: Readonly<Record<string, number>> = {
  usual: 3_500,
  'silent-connection': 10_500,
  'slow-answer': 12_000,
  'minority-down': 8_000,
};

/**
 * Returns how many test cases may run concurrently. At least one does, because a lock must get the connections it opens.
 * @param allowed The connections that the tests may take together.
 */
export function testCasesAtOnce(connectionsPerProcess: number, allowed = Infinity): number {
  const fitting = Math.floor(allowed / (processesPerTestCase * Math.max(1, connectionsPerProcess)));
  return Math.max(1, Math.min(mostAtOnce, fitting));
}

export class RealRunner implements Runner {
  readonly time = 'real';
  readonly groupSize = Infinity;
  learned!: Learned;
  /** Startup report of the first client process, which shows where the lock connects. */
  first!: Opened;
  readonly #all = new Set<ClientProcess>();
  readonly #spare: ClientProcess[] = [];
  /** Processes for clients without faults, by process number. All test cases share them. */
  readonly #shared = new Map<number, ClientProcess>();
  readonly #running = new Set<TestCaseDriver>();
  readonly #histories = new WeakMap<TestCase, TestCaseHistory>();
  readonly #hasProxies: boolean;
  #refusal: LockbenchError | null = null;
  #names = 0;
  #atOnce = 1;
  #begun = 0;
  /** Starts the test cases that wait for a running one to end. */
  readonly #queued: (() => void)[] = [];
  readonly #stop = (): void => {
    for (const driver of this.#running) driver.end(true);
    for (const client of this.#all) void client.kill();
  };
  // The proxies run in this process, so a stall here affects every client process.
  readonly #stopWatching = watchStalls((fromMs) => {
    for (const { parts } of this.#all)
      for (const { listener, process } of parts) listener.stalled(process, fromMs, nowMs());
  });

  constructor(
    private readonly setup: RealSetup,
    private readonly stored: StoredLocks,
    private readonly others: readonly OtherServer[],
    private readonly strict: StrictRules,
  ) {
    const { strategy, endpoints, signal } = setup;
    // Proxies do not work with Sentinel or Cluster, whose clients bypass them. They also cannot read TLS traffic.
    this.#hasProxies =
      strategy.backend in protocols &&
      ['single', 'quorum'].includes(strategy.topology.kind) &&
      endpoints.every(({ tls }) => !tls);
    signal.addEventListener('abort', this.#stop);
  }

  /** Finds out how the lock works. Throws if it does not work at all. Call this method before all others. */
  async prepare(): Promise<void> {
    const { topology, claims } = this.setup.strategy;
    this.#spare.push(this.#start(), this.#start());
    this.first = await this.#checked(this.#spare[0]!.opened);
    const { runsJobs, canExtend, isLeaderElection, connections } = this.first;
    this.#atOnce = testCasesAtOnce(connections, this.setup.endpoints[0]?.testConnections);
    const servers = topology.kind === 'quorum' ? topology.nodes : 1;
    const mayBeDown = servers > 1 && this.usedServers?.length === servers ? claims.toleratesDown : 0;
    const prober = {
      isVirtual: false,
      serverVersion: (await this.stored.version?.()) ?? '',
      keptText,
      refuseUnusable: (history: TestCaseHistory) => refuseUnusable(history, this.#hasProxies),
      probe: (testCase: TestCase, facts: LockProfile) => this.#probe(testCase, facts),
    };
    const isProgram = this.setup.strategy.file!.startsWith('exec:');
    const protocol = this.usedServers?.length === 0 ? this.others[0]?.protocol : this.setup.strategy.backend;
    const learned = await learn(
      prober,
      {
        servers,
        mayBeDown,
        isSharded: claims.isSharded,
        runsJobs,
        canExtend: canExtend && !isProgram,
        isProgram,
        isLeaderElection,
        isBehindPooler: this.setup.endpoints[0]?.sharesSessions === true,
        ...(protocol === 'redis' ? {} : { serverName: protocol == null ? 'the server' : backends[protocol].product }),
      },
      this.setup.strategy.explicitTtlMs,
    );
    this.learned = { ...learned, replicaWait: learned.replicaWait ?? this.first.replicaWait };
    if (isProgram && (await knowsExtend(prober, learned)))
      this.learned = {
        ...this.learned,
        facts: { ...learned.facts, canExtend: true },
        notes: learned.notes.filter(({ name }) => name !== 'no-renewal'),
      };
  }

  /** How many times as long the test cases take, because fewer run concurrently. */
  get slowdown(): number {
    return mostAtOnce / this.#atOnce;
  }

  get facts(): LockProfile {
    return this.learned.facts;
  }

  /** Indexes of the servers that the lock has connected to. Null if unknown. */
  get usedServers(): readonly number[] | null {
    const { connected, hasUnseenCode } = this.first;
    // The sentinels can name the primary by another address, such as that of a proxy.
    const isReached = (server: NodeEndpoint): boolean =>
      [server, ...(server.sentinel?.sentinels ?? [])].some((one) => connected.includes(addressOf(one)));
    const isUsed = (at: number): boolean =>
      this.#hasProxies
        ? [...this.#all].some(({ proxies }) => proxies[at]?.isUsed)
        : isReached(this.setup.endpoints[at]);
    const used = [...this.setup.endpoints.keys()].filter(isUsed);
    return hasUnseenCode && !this.#hasProxies && used.length < this.setup.strategy.topology.nodes ? null : used;
  }

  canRun({ clients, faults }: TestCase): boolean {
    const { leaseMs, isProgram = false } = this.facts;
    const reachesServers = this.#hasProxies && this.usedServers?.length !== 0;
    const isPossible = ({ kind }: TestCase['faults'][number]): boolean =>
      !['servers', 'replicas', 'simulated-clock'].includes(faultKinds[kind]!.needs ?? '') &&
      (reachesServers || faultKinds[kind]!.needsOnlyProcess === true) &&
      !(isProgram && kind.endsWith('-clock')) &&
      (leaseMs <= longestRealLeaseMs || !/^(pause|late-|outage$|cut$)/.test(kind));
    const longestMs = leaseMs > longestRealLeaseMs ? longestRealLeaseMs : 60_000;
    return faults.every(isPossible) && clients.every(({ atMs, jobMs }) => atMs + jobMs < longestMs);
  }

  async runTestCases(testCases: readonly TestCase[]): Promise<readonly Outcome[]> {
    const outcomes: Outcome[] = [];
    const longestFirst = [...testCases.entries()].toSorted(
      ([, a], [, b]) => (this.#fitted(b).faults[0]?.forMs ?? 0) - (this.#fitted(a).faults[0]?.forMs ?? 0),
    );
    const work = async (): Promise<void> => {
      for (let next = longestFirst.shift(); next !== undefined; next = longestFirst.shift()) {
        const [at, testCase] = next;
        const history = await this.#runTestCases(this.#fitted(testCase), this.facts, 'shared');
        this.#histories.set(testCase, history);
        outcomes[at] = outcomeOf(testCase, history, this.strict, 0);
      }
    };
    await Promise.all(Array.from({ length: this.#atOnce }, work));
    return outcomes;
  }

  async trace(testCase: TestCase, { isProof = false }: TraceOptions): Promise<TracedRun> {
    const history =
      (isProof ? undefined : this.#histories.get(testCase)) ??
      (await this.#runTestCases(this.#fitted(testCase), this.facts, isProof ? 'new' : 'own'));
    return tracedRunOf(testCase, history, { strict: this.strict, lockFile: null });
  }

  async close(): Promise<void> {
    this.setup.signal.removeEventListener('abort', this.#stop);
    this.#stopWatching();
    this.#stop();
    await Promise.all([...this.#all].map((client) => client.kill()));
  }

  /** Returns a copy of the test case in which long jobs and faults are cut to a few seconds. */
  #fitted(testCase: TestCase): TestCase {
    const limitOf = (kind: string): number =>
      kind.endsWith('-clock') ? Infinity : (longestFaultMs[kind] ?? longestFaultMs['usual']!);
    return {
      ...testCase,
      clients: testCase.clients.map((client) => ({ ...client, jobMs: Math.min(client.jobMs, 3 * this.facts.leaseMs) })),
      faults: testCase.faults.map((fault) => ({ ...fault, forMs: Math.min(fault.forMs, limitOf(fault.kind)) })),
    };
  }

  async #probe(testCase: TestCase, facts: LockProfile): Promise<Probe> {
    const lists: Record<string, Promise<Probe['held']>> = {};
    const history = await this.#runTestCases(testCase, facts, 'own', (driver, prefix) => {
      driver.onFirstJob = (moment) => {
        const dueMs = nowMs() + listedAfterMs[moment];
        // List the keys without the test's name prefix. TTLs are relative to `dueMs`.
        lists[moment] = delay(listedAfterMs[moment]).then(async () =>
          ((await this.stored.find?.(prefix + lockNames[0])) ?? []).map((keys) =>
            keys.map(({ name, endMs }) => ({
              name: name.replace(prefix, ''),
              expiresInMs: endMs === Infinity ? null : endMs - dueMs,
            })),
          ),
        );
      };
    });
    return { history, name: lockNames[0], held: (await lists['held']) ?? [], left: (await lists['left']) ?? [] };
  }

  /** Waits until another test case may begin. Probes and proofs can be asked for in any number. */
  async #nextTurn(): Promise<Disposable> {
    if (this.#begun < this.#atOnce) this.#begun += 1;
    else await new Promise<void>((resolve) => this.#queued.push(resolve));
    return {
      [Symbol.dispose]: () => {
        const next = this.#queued.shift();
        if (next === undefined) this.#begun -= 1;
        else next();
      },
    };
  }

  /**
   * Runs one test case and returns its recorded events.
   * @param kind Selects the client processes: shared with other test cases, exclusive (`own`), or newly started
   * (`new`).
   */
  async #runTestCases(
    testCase: TestCase,
    facts: LockProfile,
    kind: 'shared' | 'own' | 'new',
    onProbe?: (driver: TestCaseDriver, prefix: string) => void,
  ): Promise<TestCaseHistory> {
    using _turn = await this.#nextTurn();
    const hitsAll = testCase.faults.some(
      (fault) => faultKinds[fault.kind]!.needs === 'all-processes' || fault.kind === 'restart',
    );
    const hit = [
      1,
      ...testCase.faults.map(({ process }) => process),
      ...testCase.clients.flatMap(({ process, end }) => (end === 'dies' ? process : [])),
    ];
    const numbers = onProbe === undefined ? processesOf(testCase) : testCase.clients.map(({ process }) => process);
    const choose = (number: number): ClientProcess => {
      if (kind === 'new') return this.#start();
      return kind === 'own' || hitsAll || hit.includes(number) ? this.#take() : this.#sharedOne(number);
    };
    const processes = new Map(
      await Promise.all(numbers.map(async (number) => [number, await this.#ready(() => choose(number))] as const)),
    );
    const prefix = this.#newPrefix();
    const stage = new RealStage(processes, prefix);
    const driver = new TestCaseDriver(testCase, facts, stage, onProbe !== undefined);
    onProbe?.(driver, prefix);
    this.#running.add(driver);
    await this.#checked(stage.runTestCase(driver, facts, this.stored).finally(() => this.#running.delete(driver)));
    for (const [number, client] of processes) {
      if (client.isShared) continue;
      for (const proxy of client.proxies) proxy.scripts = null;
      if (!client.hasEnded && this.#spare.length < this.#atOnce && hasRecovered(driver.history, number))
        this.#spare.push(client);
      else void client.kill();
    }
    return driver.history;
  }

  /**
   * Returns a client process whose lock is ready. Retries with a new process if startup fails, because a short timeout
   * in the lock can expire on a busy machine.
   */
  async #ready(choose: () => ClientProcess): Promise<ClientProcess> {
    for (let attempt = 1; ; attempt += 1) {
      const client = choose();
      try {
        await this.#checked(client.opened);
        return client;
      } catch (error) {
        if (attempt === startAttempts) throw error;
        await client.kill();
      }
    }
  }

  /** Returns the result of `work`. Throws if the lock contacted a forbidden server or the run was aborted. */
  async #checked<T>(work: Promise<T>): Promise<T> {
    await work.catch(() => {});
    if (this.#refusal !== null) throw this.#refusal;
    this.setup.signal.throwIfAborted();
    return work;
  }

  #take(): ClientProcess {
    return this.#spare.shift() ?? this.#start();
  }

  #sharedOne(number: number): ClientProcess {
    if (this.#shared.get(number)?.hasEnded !== false) this.#shared.set(number, this.#start(sharedClients));
    return this.#shared.get(number)!;
  }

  #newPrefix(): string {
    return `${this.setup.keyPrefix}test${(this.#names += 1)}-`;
  }

  #start(clients = 1): ClientProcess {
    if (this.#refusal !== null) throw this.#refusal;
    this.setup.signal.throwIfAborted();
    const onRefusal = (error: LockbenchError): void => {
      this.#refusal ??= error;
      this.#stop();
    };
    const client = new ClientProcess(
      { ...this.setup, hasProxies: this.#hasProxies, namePrefix: `${this.setup.keyPrefix}test`, onRefusal },
      `${this.#newPrefix()}start`,
      clients,
    );
    this.#all.add(client);
    return client;
  }
}

/**
 * Returns whether a process can be reused for another test. Starting a new one costs more CPU time than a whole test.
 */
function hasRecovered({ calls, faults, impairments, waiters, facts }: TestCaseHistory, process: number): boolean {
  const own = calls.filter((call) => call.process === process);
  // After errors, a connection to PostgreSQL can be left in a failed transaction.
  const lasting = facts.serverName === undefined ? /-clock$/ : /-clock$|^error/;
  const isChanged = faults.some((fault) => fault.process === process && lasting.test(fault.kind));
  const isHit = impairments.some((one) => one.process === process && one.kind !== 'pause');
  const works = !isHit || own.length === 0 || own.at(-1)!.hasJob;
  return works && !isChanged && waiters.length === 0 && own.every(({ returnedMs }) => returnedMs < Infinity);
}
