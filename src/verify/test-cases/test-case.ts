/**
 * A test case is one test scenario for a lock. This file describes it as plain data: when each client requests the
 * lock, how its job ends, and which faults are injected.
 */
import type { Supplied } from '../../base/outside-data.js';
import { LockbenchError } from '../../contract/index.js';

export interface ClientPlan {
  /** Number of the client's process, starting at 1. */
  readonly process: number;
  /** Time in ms at which the client first requests the lock. By default, it retries until it succeeds. */
  readonly atMs: number;
  readonly jobMs: number;
  /** Selects the lock, as an index into `lockNames`. Default: 0 */
  readonly lock?: number;
  /** How the job ends. `fails`: it throws an error. `dies`: its process is killed. Default: it succeeds */
  readonly end?: 'fails' | 'dies' | undefined;
  /** When the job calls `extend`: early in each lease, or just before the lease expires. Default: never */
  readonly extends?: 'early' | 'late';
  /** Interval in ms at which the job calls `extend`. Only for trial runs, because `testCaseText` omits it. */
  readonly extendEveryMs?: number;
  /** True if the client gives up after one call. Default: false */
  readonly once?: boolean;
}

export interface TestCaseFault {
  /** Name of the fault, such as `pause-holder`. It is a key of `faultKinds`. */
  readonly kind: string;
  readonly process: number;
  /**
   * The step at which to inject the fault. Each command and each job start is one step. Step 0 is the start of
   * the test case.
   */
  readonly step: number;
  readonly forMs: number;
}

export interface TestCase {
  readonly ttlMs: number;
  /** Seed for the simulated network delays, and for the random numbers that the lock uses. */
  readonly seed: number;
  readonly clients: readonly ClientPlan[];
  /**
   * The processes that run a rival. A rival is an extra client that tries to get the lock at risky moments, for example
   * when a fault starts.
   */
  readonly rivals: readonly number[];
  readonly faults: readonly TestCaseFault[];
}

/** Lock names for the tests: two ordinary names, and a very long one with special characters. */
export const lockNames = ['the-lock', 'other-lock', `a "b' \\ {c}[d]*?\r\n$5 鍵🔒${'x'.repeat(300)}`] as const;

/** The Unix time, in ms, at which every simulation starts. */
export const epochMs = 1_800_000_000_000;

/** What lockbench gives to a lock in every test case. */
export const supplied: Supplied = { names: lockNames.map(RegExp.escape).join('|') };

/**
 * Serialises a test case, for example as `ttl=1000,p1@0+1250,p2@rival,pause-holder@p1.2+1250`. The format is
 * described in docs/simulate-rules.md.
 */
export function testCaseText({ ttlMs, seed, clients, rivals, faults }: TestCase): string {
  const clientText = ({ process, atMs, jobMs, lock = 0, end, extends: isExtended, once }: ClientPlan): string =>
    [
      `p${process}@${atMs}+${jobMs}`,
      lock > 0 && `lock${lock + 1}`,
      end,
      isExtended && `extends-${isExtended}`,
      once && 'once',
    ]
      .filter(Boolean)
      .join(':');
  return [
    `ttl=${ttlMs}`,
    ...(seed === 0 ? [] : [`seed=${seed}`]),
    ...clients.map(clientText),
    ...rivals.map((process) => `p${process}@rival`),
    ...faults.map(({ kind, process, step, forMs }) => `${kind}@p${process}.${step}${forMs === 0 ? '' : `+${forMs}`}`),
  ].join(',');
}

const mostClients = 20;

/**
 * Parses a test case in the format that `testCaseText` writes.
 * @param kinds The names of all valid faults.
 */
export function parseTestCase(text: string, kinds: readonly string[]): TestCase {
  const refuse = (why: string): never => {
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--story: ${why}`,
      'Copy the whole test case from the report, such as --story ttl=1000,p1@0+1250,p2@rival,pause-holder@p1.2+1250',
    );
  };
  const testCase = {
    ttlMs: 1000,
    seed: 0,
    clients: [] as ClientPlan[],
    rivals: [] as number[],
    faults: [] as TestCaseFault[],
  };
  for (const part of text.split(/[,\s]+/).filter((one) => one !== '')) {
    const setting = /^(ttl|seed)=(\d{1,18})$/.exec(part);
    const client =
      /^p([1-9]\d?)@(\d{1,18})\+(\d{1,18})((?::(?:lock[23]|fails|dies|extends-early|extends-late|once))*)$/.exec(part);
    const rival = /^p([1-9]\d?)@rival$/.exec(part);
    const fault = /^([a-z-]+)@p([1-9]\d?)\.(\d{1,9})(?:\+(\d{1,18}))?$/.exec(part);
    const kind = fault?.[1] ?? '';
    if (setting !== null) testCase[setting[1] === 'ttl' ? 'ttlMs' : 'seed'] = Number(setting[2]);
    else if (client !== null) testCase.clients.push(clientOf(client));
    else if (rival !== null) testCase.rivals.push(Number(rival[1]));
    else if (fault !== null && kinds.includes(kind))
      testCase.faults.push({ kind, process: +fault[2]!, step: +fault[3]!, forMs: +(fault[4] ?? 0) });
    else refuse(`${JSON.stringify(part)} is not a valid part of a test case`);
  }
  if (testCase.clients.length === 0) refuse('the test case has no client');
  if (testCase.clients.length + testCase.rivals.length > mostClients)
    refuse(`the test case has more than ${mostClients} clients`);
  if (testCase.ttlMs < 1000) refuse('the TTL of a test case must be at least 1000 ms');
  return testCase;
}

function clientOf([, process, atMs, jobMs, rest]: RegExpExecArray): ClientPlan {
  const flags = rest!.split(':');
  const lock = flags.find((flag) => flag.startsWith('lock'));
  const extension = (['early', 'late'] as const).find((when) => flags.includes(`extends-${when}`));
  const end = flags.find((flag) => flag === 'fails' || flag === 'dies');
  return {
    process: Number(process),
    atMs: Number(atMs),
    jobMs: Number(jobMs),
    ...(lock === undefined ? {} : { lock: Number(lock.slice(-1)) - 1 }),
    ...(end === undefined ? {} : { end }),
    ...(extension === undefined ? {} : { extends: extension }),
    ...(flags.includes('once') ? { once: true } : {}),
  };
}
