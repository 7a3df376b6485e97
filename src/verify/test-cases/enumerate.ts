/**
 * Generates test cases. Each one is a base case with a fault at one of its
 * steps.
 */
import type { Trouble } from '../../contract/index.js';
import { faultKinds, severeFaults, usualFaults } from './faults.js';
import type { LockProfile } from './history.js';
import type { OpenStep } from './outcome.js';
import type { BaseCase } from './base-cases.js';
import type { TestCaseFault, TestCase } from './test-case.js';

export interface Candidate {
  /** Name of the base case that the test case is derived from. Null for a random test case. */
  readonly baseCase: string | null;
  readonly testCase: TestCase;
  /**
   * False if an earlier test case injects the same fault at a similar command. A quick search skips such test cases.
   */
  readonly isFirstOfKind?: boolean;
}

export interface FinishedBaseCase extends BaseCase {
  readonly steps: readonly OpenStep[];
}

/**
 * Returns the names of the faults that apply to a lock.
 * Without `troubles`, these are the faults that every lock should survive.
 */
export function faultsFor(
  facts: LockProfile,
  { troubles, kinds }: { readonly troubles?: readonly Trouble[]; readonly kinds?: readonly string[] },
): readonly string[] {
  return Object.entries(troubles === undefined ? usualFaults : { ...usualFaults, ...severeFaults })
    .filter(([, kind]) => (troubles?.includes(kind.trouble) ?? true) && (kind.fits?.(facts) ?? true))
    .map(([name]) => name)
    .filter((name) => kinds?.includes(name) ?? true);
}

/** Returns the faults that can be injected at `step`, which is a command or the start of a job. */
export function faultsAt(step: OpenStep, kinds: readonly string[], facts: LockProfile): readonly TestCaseFault[] {
  return kinds
    .filter((kind) => faultKinds[kind]!.at.includes(step.isJob ? 'job' : 'command'))
    .map((kind) => ({
      kind,
      process: step.process,
      step: step.number,
      forMs: Math.round(faultKinds[kind]!.lasts?.(step, facts) ?? 0),
    }));
}

export function withFault({ baseCase, testCase }: Candidate, fault: TestCaseFault): Candidate {
  return { baseCase, testCase: { ...testCase, faults: [...testCase.faults, fault] } };
}

/**
 * Returns all test cases that consist of a base case plus one fault. Near-duplicates come last.
 * @param isBrief True for a quick search. The first few test cases then cover every kind of fault.
 */
export function singlesOf(
  baseCases: readonly FinishedBaseCase[],
  kinds: readonly string[],
  facts: LockProfile,
  isBrief: boolean,
): readonly Candidate[] {
  const seen = new Map<string, number>();
  const ranked = baseCases.flatMap(({ name, testCase, targets, steps }) => {
    const rankOf = (kind: string): number => seen.set(kind, (seen.get(kind) ?? 0) + 1).get(kind)!;
    const whole = { beforeMs: facts.leaseMs, afterMs: facts.leaseMs };
    const fromStart = kinds
      .filter(
        (kind) => faultKinds[kind]!.at.some((at) => at === 'load' || at === 'start') && testCase.faults.length === 0,
      )
      .flatMap((kind) =>
        targets.map((process) => ({ kind, process, step: 0, forMs: faultKinds[kind]!.lasts?.(whole, facts) ?? 0 })),
      );
    return [
      ...steps
        .filter(({ process }) => targets.includes(process))
        .map((step) => ({
          rank: rankOf(`${step.kind} ${testCase.faults[0]?.kind}`),
          faults: faultsAt(step, kinds, facts),
        })),
      { rank: fromStart.length === 0 ? 0 : rankOf('start') / 2 - (isBrief ? 0 : 1), faults: fromStart },
    ].flatMap(({ rank, faults }) =>
      faults.map((fault) => ({
        order: rank + kinds.indexOf(fault.kind) / (isBrief ? 100 : 10),
        candidate: { ...withFault({ baseCase: name, testCase }, fault), isFirstOfKind: rank <= 1 },
      })),
    );
  });
  return ranked.toSorted((a, b) => a.order - b.order).map(({ candidate }) => candidate);
}

/**
 * Returns smaller variants of a failed test case, to find a minimal example. Each variant removes one fault, one
 * client or one job failure, or gives a client a process of its own.
 */
export function shorterTestCases(testCase: TestCase): readonly TestCase[] {
  const { clients, rivals, faults } = testCase;
  const processes = [...clients.map(({ process }) => process), ...rivals];
  const unused = [1, 2, 3, 4, 5, 6, 7, 8].find((process) => !processes.includes(process)) ?? 0;
  const isSecond = (process: number, at: number): boolean => unused > 0 && processes.indexOf(process) < at;
  const without = <T>(items: readonly T[]): (readonly T[])[] =>
    items.map((_, at) => items.toSpliced(at, 1)).toReversed();
  return [
    ...without(faults).map((fewer) => ({ ...testCase, faults: fewer })),
    ...(clients.length > 1 ? without(clients) : []).map((fewer) => ({ ...testCase, clients: fewer })),
    ...without(rivals).map((fewer) => ({ ...testCase, rivals: fewer })),
    ...clients.flatMap(({ end, ...client }, at) =>
      end === undefined ? [] : { ...testCase, clients: clients.with(at, client) },
    ),
    ...clients.flatMap((client, at) =>
      isSecond(client.process, at) ? { ...testCase, clients: clients.with(at, { ...client, process: unused }) } : [],
    ),
    ...rivals.flatMap((process, at) =>
      isSecond(process, clients.length + at) ? { ...testCase, rivals: rivals.with(at, unused) } : [],
    ),
  ];
}

/** The seed decides the network delays, and with them the order in which the commands of two clients arrive. */
const meetingSeeds = 24;

/**
 * Returns test cases without a fault in which two clients ask at the same moment: first from two processes, then from
 * one.
 */
export function meetingTestCases({ ttlMs }: TestCase): readonly TestCase[] {
  const meeting = (other: number, seed: number): TestCase => {
    const clients = [1, other].map((process) => ({ process, atMs: 0, jobMs: 50 }));
    return { ttlMs, seed, clients, rivals: [], faults: [] };
  };
  return [...Array.from({ length: meetingSeeds }, (_, seed) => meeting(2, seed)), meeting(1, 0)];
}
