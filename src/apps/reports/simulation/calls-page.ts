/** Builds the report of an application test: the verdict, a diagnostic per finding, and the coverage. */
import { documentPath } from '../../../base/documents.js';
import { formatCount } from '../../../base/units.js';
import { countOf, inWords } from '../../../base/words.js';
import {
  exitCodes,
  type CallsCoverage,
  type IgnoredDifference,
  type LockFinding,
  type Simulation,
  type TestCaseTrace,
} from '../../../contract/index.js';
import type { Diagnostic, LabelledLine } from '../../../reports/shared/diagnostic-blocks.js';
import { diagnosticOf, sourceOf } from '../../../reports/shared/diagnostic.js';
import { laneLines } from '../../../reports/shared/lanes.js';
import { type Block, type Page, type JunitCase } from '../../../reports/shared/page.js';
import { statusOf, type Status } from '../../../reports/shared/status.js';
import { lanesOf } from '../../../reports/shared/trace.js';
import { commonFields, messageOf, simulationExitCode, versionsText } from '../../../reports/simulation/common.js';
import { skippedParts, unfinishedLabels } from '../../simulation/skipped-parts.js';
import { statusVerdict } from '../../../reports/shared/verdict.js';

const mostListed = 6;

function listed(names: readonly string[]): string {
  if (names.length <= mostListed) return inWords(names);
  return inWords([...names.slice(0, mostListed - 1), `${names.length - mostListed + 1} more (see --format json)`]);
}

function counted([run, all]: readonly [number, number], noun: string): string {
  return `${run < all ? `${formatCount(run)} of ` : ''}${countOf(all, noun)}`;
}

function pairsText({ names, pairs }: CallsCoverage): string {
  if (names.length === 0) return 'each job in two processes';
  if (pairs[0] < pairs[1]) return `${counted(pairs, 'pair')} of calls`;
  return names.length === 1 ? `two concurrent calls of ${names[0]}` : `all pairs of ${names.length} calls`;
}

function testedTexts({ stories, coverage }: Simulation, calls: CallsCoverage): readonly string[] {
  if (stories <= 1) return stories === 1 && calls.whyUndecided === undefined ? ['1 test case'] : [];
  const { orders, crowd, jobs = [] } = calls;
  const more = coverage.randomStories === 0 ? '' : `, and ${formatCount(coverage.randomStories)} with more`;
  const texts = [
    `${pairsText(calls)}: ${counted(orders, 'interleaving')} with up to two context switches${more}`,
    ...jobs,
  ];
  if (crowd > 0) texts.push(`bursts of ${crowd} concurrent calls`);
  if (coverage.singles[0] > 0) texts.push(`${counted(coverage.singles, 'test case')} with an injected fault`);
  return texts;
}

/** Lists what a run skipped. A run that finds a bug stops early, so these gaps matter only without one. */
function skippedTexts({
  orders,
  alwaysThrowing = [],
  pairsLeftOut = [],
  unfinished = [],
  whyUndecided,
}: CallsCoverage): readonly string[] {
  const pairs = listed(pairsLeftOut.map((pair) => pair.join(' with ')));
  const texts = pairsLeftOut.length === 0 ? [] : [`${pairs}, although they use the same data`];
  if (whyUndecided !== undefined) return texts;
  for (const { name, error } of alwaysThrowing)
    texts.push(`a successful call of ${name}. It failed in every test case: "${error}"`);
  if (orders[0] < orders[1])
    texts.push(`${countOf(orders[1] - orders[0], 'interleaving')}. To run more, use --stories or --for`);
  for (const part of unfinished) texts.push(`the ${unfinishedLabels[part]}, because the time of --for ran out`);
  return texts;
}

function coverageLines(simulation: Simulation, calls: CallsCoverage, hasBug: boolean): readonly LabelledLine[] {
  const { notTested, notCompared, excused = [] } = calls;
  const lines: LabelledLine[] = [];
  if (!hasBug) {
    lines.push(...testedTexts(simulation, calls).map((text) => ({ label: 'Tested', text })));
    lines.push(...skippedTexts(calls).map((text) => ({ label: 'Not tested', text })));
  }
  if (notTested.length > 0)
    lines.push({
      label: 'Not tested',
      text: `${listed(notTested)}. To test a worker, add one iteration of it to "jobs" in the test file, which also allows it to change files:`,
      code: documentPath('calls-jobs.md'),
    });
  const isAsked = ({ ignore }: IgnoredDifference): boolean =>
    simulation.findings.some((one) => one.excuse !== undefined && one.ignore?.join() === ignore?.join());
  const ignored = excused.filter((one) => !isAsked(one)).map(({ rule, what }) => `${what} [${rule}]`);
  if (ignored.length > 0)
    lines.push({ label: 'Ignored', text: `differences from a sequential run that a rule allows: ${listed(ignored)}` });
  if (!hasBug && notCompared.length > 0)
    lines.push({
      label: 'Not compared',
      text: `${listed(notCompared)} (varies between runs, is listed in "ignore", or affects no later call)`,
    });
  return lines;
}

function poolWarnings({ secondConnections = [] }: CallsCoverage): readonly Diagnostic[] {
  const text = 'If as many calls do this concurrently as the pool has connections, none gets its second one.';
  return secondConnections.map(({ name, place }) => ({
    kind: 'diagnostic',
    level: 'warning',
    label: 'warning',
    name: `[second-connection] in ${name}`,
    warningCodes: ['second-connection'],
    summary: 'it holds one pooled connection while it waits for another',
    place: place ?? undefined,
    explanation: [{ label: 'Note', text }],
    actions: [],
  }));
}

/** Names the worst thing that a passing run has seen. */
function worstOf(findings: readonly LockFinding[]): readonly string[] {
  const open = findings.filter(({ isAccepted }) => !isAccepted);
  if (open.some(({ isWorkLost }) => isWorkLost))
    return [
      'After a fault, a retried call can report success for work that was never done (--fault error makes this a bug)',
    ];
  return open.some(({ name }) => name === 'throws') ? ['A call or job fails only under concurrency'] : [];
}

function callsStatus(
  { strategy: subject, findings, stories }: Simulation,
  calls: CallsCoverage,
  exitCode: number,
): Status {
  const bugs = findings.filter(({ isMistake }) => isMistake).length;
  const accepted = findings.filter(({ isAccepted }) => isAccepted).length;
  const questions = findings.filter(({ isQuestion, isMistake }) => isQuestion && !isMistake).length;
  const warnings = findings.length - bugs - accepted - questions + (bugs > 0 ? 0 : poolWarnings(calls).length);
  const counts = { bug: bugs, 'accepted finding': accepted, 'open question': questions, warning: warnings };
  if (exitCode !== exitCodes.ok)
    return statusOf({ exitCode, subject, counts, result: bugs > 0 ? undefined : 'testing is incomplete' });
  const found = `no ${accepted > 0 ? 'unaccepted ' : ''}bugs ${questions > 0 ? 'proven' : 'found'}`;
  const result = stories === 1 ? `${found} in this test case` : found;
  const parts = skippedParts(calls);
  const skipped = parts.length === 0 ? [] : [listed(parts)];
  return statusOf({ exitCode, subject, result, counts, skipped, remarks: worstOf(findings) });
}

function answerOf({ names, whyUndecided }: CallsCoverage, exitCode: number): readonly string[] {
  if (exitCode === exitCodes.ok)
    return [`This does not prove that the ${names.length === 0 ? 'jobs' : 'calls'} are safe.`];
  return exitCode === exitCodes.violation ? [] : [`Reason: ${whyUndecided ?? 'the simulation was interrupted'}`];
}

function failureOf(bug: LockFinding): Pick<JunitCase, 'message' | 'evidence' | 'place'> {
  const place = sourceOf(bug);
  return {
    message: `${diagnosticOf(bug).name}: ${bug.text}`,
    evidence: laneLines(lanesOf(bug.story as TestCaseTrace, '', false), 120),
    ...(place && { place }),
  };
}

/** Returns whether a warning about a job has a proven cause, which its trace shows. */
const explainsJob = ({ job, explanation, isAccepted }: LockFinding): boolean =>
  job !== undefined && explanation?.cause !== undefined && !isAccepted;

/** Returns the result as plain text, for the assertion message of a user's test. */
export function callsText(simulation: Simulation, command: string): string {
  return messageOf(callsPage(simulation, simulationExitCode(simulation), command));
}

export function callsPage(simulation: Simulation, exitCode: number, command: string): Page {
  const { findings, stories, strategy, calls } = simulation;
  if (calls === undefined) throw new Error(`${strategy} is not an application test`);
  const bug = findings.find(({ isMistake }) => isMistake);
  const question = findings.find(({ isQuestion }) => isQuestion);
  const blocks: Block[] = findings.map((one) =>
    diagnosticOf(one, {
      command,
      trace: one.isMistake || one === question || explainsJob(one) || stories === 1 ? 'shown' : 'detail',
    }),
  );
  if (bug === undefined) blocks.push(...poolWarnings(calls));
  const lines = coverageLines(simulation, calls, bug !== undefined);
  if (lines.length > 0) blocks.push({ kind: 'lines', lines });
  return {
    ...commonFields(simulation, exitCode, {
      name: 'calls',
      message: calls.whyUndecided ?? '',
      ...(bug && failureOf(bug)),
    }),
    title: 'Application test',
    verdict: statusVerdict(
      callsStatus(simulation, calls, exitCode),
      question === undefined && worstOf(findings).length === 0,
    ),
    answer: answerOf(calls, exitCode),
    intro: [
      `Ran ${countOf(stories, 'test case')} with ${countOf(calls.requests, 'request')} (${versionsText(simulation)}).`,
    ],
    blocks,
    csvTable: {
      columns: ['calls', 'stories', 'mistake', 'story'],
      rows: [[strategy, stories, bug?.name ?? null, bug?.story?.text ?? null]],
    },
  };
}
