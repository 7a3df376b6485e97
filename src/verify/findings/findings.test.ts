/** Gives `Findings` a model of a lock: a list of bugs, each of which shows under one kind of fault. */
import { expect, it } from 'vitest';
import type { LockFindingName, TestCaseTrace } from '../../contract/index.js';
import { faultKinds } from '../test-cases/faults.js';
import { parseTestCase, testCaseText, type TestCase } from '../test-cases/test-case.js';
import { Written } from '../test-cases/written.testing.js';
import { Findings, type FindingsOptions, type TestCaseTracer } from './findings.js';
import type { TracedFinding } from './traced-run.js';
import type { TestCaseTimes } from '../test-cases/test-case-times.js';

interface Bug {
  readonly name: LockFindingName;
  readonly fault: string;
  readonly command: string;
  readonly line: number;
  /** The line at which a fix makes the bug disappear. */
  readonly fixedAt?: number;
  /** True if it needs the state of earlier test cases. */
  readonly isFlaky?: true;
  /** Replaces fields of the finding. */
  readonly differs?: Partial<TracedFinding>;
}

function tracedFindingOf({ name, command, line, differs }: Bug, testCase: TestCase): TracedFinding {
  const isFailedCall = name === 'call-fails';
  return {
    rule: isFailedCall ? name : 'overlap',
    name,
    kind: isFailedCall ? 'release-fails' : 'deleted releases',
    signature: command,
    cause: 'changed',
    fix: { kind: 'owner-check', signature: command, place: { file: 'lock.mjs', line } },
    finding: {
      name,
      isMistake: true,
      place: `lock.mjs:${line}`,
      story: { text: testCaseText(testCase) } as TestCaseTrace,
    },
    ...differs,
  };
}

function tracerOf(bugs: readonly Bug[]): TestCaseTracer {
  const shownBy = (testCase: TestCase, isThere: (bug: Bug) => boolean): readonly TracedFinding[] =>
    bugs
      .filter(
        (bug) => testCase.clients.length > 1 && testCase.faults.some(({ kind }) => kind === bug.fault) && isThere(bug),
      )
      .map((bug) => tracedFindingOf(bug, testCase));
  const rest = { steps: [], refusedWrites: 0, hasAllFaults: true, isUndecided: false, work: 1 };
  return {
    time: 'virtual',
    facts: new Written().history.facts,
    runTestCases: (testCases, { fixes = [] }) =>
      Promise.resolve(
        testCases.map((testCase) => ({
          ...rest,
          suspects: shownBy(testCase, ({ fixedAt }) => !fixes.some(({ place }) => place.line === fixedAt)),
        })),
      ),
    trace: (testCase, { isProof }) =>
      Promise.resolve({
        findings: shownBy(testCase, ({ isFlaky }) => !(isFlaky && isProof)),
        story: {} as TestCaseTrace,
        times: {} as TestCaseTimes,
        isUndecided: false,
      }),
  };
}

async function search(bugs: readonly Bug[], options: FindingsOptions = {}): Promise<Findings> {
  const findings = new Findings(tracerOf(bugs), options);
  await findings.follow(
    bugs.map((bug) => {
      const testCase = parseTestCase(
        `ttl=1000,p1@0+50,p2@9+50,p3@20+50,script-flush@p2.1,${bug.fault}@p1.1`,
        Object.keys(faultKinds),
      );
      return { suspect: tracedFindingOf(bug, testCase), testCase, baseCase: null, isBaseCase: false };
    }),
  );
  await findings.proveFixes([]);
  return findings;
}

const release: Bug = { name: 'late-release', fault: 'error', command: 'DEL', line: 7 };
const renewal: Bug = { name: 'overwrites-lock', fault: 'crash-holder', command: 'SET', line: 5 };

it('a test case loses the clients and faults that its bug does not need', async () => {
  const { clients, faults } = parseTestCase((await search([release])).all[0]!.story!.text!, Object.keys(faultKinds));
  expect([clients.length, faults.map(({ kind }) => kind)]).toEqual([2, ['error']]);
});

it.each<[string, Bug[], number[]]>([
  ['one line under two faults is one finding', [release, { ...release, fault: 'crash-holder' }], [7]],
  ['one command at two lines is two findings', [release, { ...release, fault: 'crash-holder', line: 9 }], [7, 9]],
  ['two commands are two findings', [release, renewal], [7, 5]],
  [
    'a finding goes if the cure of another one ends it',
    [
      { ...release, fixedAt: 7 },
      { ...renewal, fixedAt: 7 },
    ],
    [7],
  ],
])('%s', async (_, bugs, lines) => {
  expect((await search(bugs)).all.map(({ place }) => place)).toEqual(lines.map((line) => `lock.mjs:${line}`));
});

it('a bug that new processes do not show is counted, and not reported', async () => {
  const { all, unproven } = await search([{ ...release, isFlaky: true }]);
  expect([all, unproven]).toEqual([[], 1]);
});

it('a fix is named only if the failed test cases pass with it', async () => {
  const { all } = await search([{ ...release, fixedAt: 7 }, renewal]);
  expect(all.map(({ cure }) => cure?.place)).toEqual(['lock.mjs:7', undefined]);
});

it('an accepted finding hides no other one', async () => {
  const accepted = [release.name];
  expect((await search([release], { accepted })).hasBug).toBe(false);
  expect((await search([release, renewal], { accepted })).hasBug).toBe(true);
});

it.each([[[]], [['call-fails']]])(
  'names no fix that leaves a failed call in its test case (accepted: %j)',
  async (accepted) => {
    const { all } = await search(
      [
        { ...release, fixedAt: 7 },
        { ...renewal, name: 'call-fails', fault: release.fault },
      ],
      { accepted },
    );
    expect(all.map(({ name, cure }) => [name, cure])).toEqual([
      ['late-release', undefined],
      ['call-fails', undefined],
    ]);
  },
);

it('a failed call is part of a finding about the command that took its lock away', async () => {
  const { all } = await search([release, { ...release, name: 'call-fails', fault: 'crash-holder' }]);
  expect(all.map(({ name }) => name)).toEqual(['late-release']);
});

it.each([
  ['foreign-write', false, ['call-fails']],
  ['foreign-write', true, ['late-release', 'call-fails']],
  ['overlap', false, ['late-release', 'call-fails']],
] as const)(
  '%s under a fault does not hide a failed call at the same line (compared: %s)',
  async (rule, isCompared, names) => {
    const rare: Bug = { ...release, differs: { rule, hasFault: true } };
    const { all } = await search([rare, { ...release, name: 'call-fails', fault: 'crash-holder' }], { isCompared });
    expect(all.map(({ name }) => name)).toEqual(names);
  },
);
