/** The parts of the report of `compare --against` that tell about the probes and the CPU time. */
import { formatFigure } from '../../base/units.js';
import { probeKinds, probeSizes, type CpuChange, type JobsAtOnce, type ProbeChange } from '../../contract/probes.js';
import { isFailure, realTimeName, type AgainstDocument } from '../../measure/compare/against-document.js';
import { acceptValue } from '../../rules/limits.js';
import { acceptSentence, notCounted, type ChangeMark, type ChangeRow } from '../shared/changes.js';
import { originText } from '../shared/lock-findings.js';
import type { TestCase } from '../shared/page.js';
import { groupBy, inWords } from '../shared/text.js';
import { shortNumber } from './cost-words.js';

/** A figure differs between runs, so its size for `--accept` gets this margin. */
const margin = 1.5;

/** A probe or the CPU time, in words. */
interface Told extends Pick<CpuChange, 'isAccepted' | 'why'> {
  readonly verdict: (CpuChange | JobsAtOnce)['verdict'];
  readonly name: string;
  readonly cells: readonly [title: string, before: string, now: string];
  readonly text: string;
  readonly accept: string;
  /** The line that the table names. */
  readonly line: string | undefined;
  readonly place: TestCase['place'] | null;
}

function figuresOf({ baseline, candidate }: ProbeChange | CpuChange | JobsAtOnce, isTime: boolean): readonly string[] {
  return [baseline, candidate].map((value) => {
    if (value === null) return notCounted;
    return isTime ? formatFigure(value, 'us') : shortNumber(value);
  });
}

function toldBlocked(change: ProbeChange): Told {
  const { name, baseline, candidate, cause } = change;
  const [before, now] = [baseline, candidate].map((count) =>
    count === null ? notCounted : ['not seen', 'yes'][count],
  );
  const text = candidate
    ? `different names exclude each other${cause ? `, such as ${cause.text}` : ''}`
    : 'no names were seen to exclude each other';
  return { ...change, cells: [probeKinds[name].title, before, now], text, accept: name, line: undefined, place: null };
}

function toldJobs(change: JobsAtOnce): Told {
  const [before, now] = figuresOf(change, false);
  return {
    ...change,
    name: 'jobs at once',
    isAccepted: false,
    cells: [`jobs at once, of ${probeSizes.names} names`, before, now],
    text: `one process runs ${now} of ${probeSizes.names} jobs at once instead of ${before}`,
    accept: '',
    line: undefined,
    place: null,
  };
}

function toldProbe(change: ProbeChange, { exact }: AgainstDocument): Told {
  const { name, cause, candidate } = change;
  if (name === 'cost.blockedNames') return toldBlocked(change);
  const kind = probeKinds[name];
  const [before, now] = figuresOf(change, kind.unit === 'us');
  const texts: Readonly<Record<typeof name, string>> = {
    'cost.wakeUp': `the hand-over to a waiter takes ${now}`,
    'cost.waiterRequests': `a waiter sends ${now} requests per second`,
    'cost.manyNames': `${probeSizes.names} different names at once take ${now} round trips`,
    'cost.rowsRead': `beside ${shortNumber(probeSizes.heldLocks)} held locks, a job reads ${now} rows`,
  };
  const line = cause?.origin ? originText(cause.origin) : undefined;
  const seen = cause === undefined ? '' : ` (${[line, cause.text].filter(Boolean).join(': ')})`;
  return {
    ...change,
    cells: [kind.title, before, now],
    text: `${texts[name]} instead of ${before}${seen}`,
    accept: acceptValue(name, kind, candidate && margin * candidate),
    line,
    place: cause?.origin ?? exact.candidate.costs?.commands.find(({ origin }) => origin !== null)?.origin,
  };
}

function toldCpu(change: CpuChange): Told {
  const [before, now] = figuresOf(change, true);
  const first = change.grown.at(0);
  const line = first && originText({ ...first, packages: [] });
  return {
    ...change,
    name: 'CPU time',
    cells: ['CPU time of the client for each job', before, now],
    text: `a job takes ${now} of CPU time instead of ${before}${line === undefined ? '' : ` (${line} has grown most)`}`,
    accept: realTimeName,
    line,
    place: first?.isInPackage === false ? first : null,
  };
}

function toldOf(document: AgainstDocument): readonly Told[] {
  const { probes = [], jobsAtOnce, cpu } = document;
  return [
    ...probes.map((one) => toldProbe(one, document)),
    ...(jobsAtOnce ? [toldJobs(jobsAtOnce)] : []),
    ...(cpu === undefined ? [] : [toldCpu(cpu)]),
  ];
}

/** Returns each change with this verdict as a part of a sentence. */
export function probeTexts(document: AgainstDocument, verdict: Told['verdict']): readonly string[] {
  return toldOf(document).flatMap((one) => (one.verdict === verdict ? one.text : []));
}

export function probeFailures(document: AgainstDocument): readonly string[] {
  const failed = toldOf(document).filter(isFailure);
  if (failed.length === 0) return [];
  const [first, ...others] = failed;
  const how = ['cost.wakeUp', 'cost.manyNames', 'cost.blockedNames'].includes(first.name) ? 'is slower' : 'costs more';
  return [
    `${document.strategy} ${how} than on ${document.revision.name}: ${first.text}`,
    ...others.map(({ text }) => `Also, ${text}`),
    ...probeTexts(document, 'better').map((text) => `This is a trade, because ${text}`),
    acceptSentence(failed.map(({ accept }) => accept)),
  ];
}

export function probeNotes(document: AgainstDocument): readonly string[] {
  const open = toldOf(document).filter(({ why }) => why !== undefined);
  const grown = (document.cpu?.grown ?? []).map(
    ({ name, file, line, addedUs }) => `${name || 'a function'} (${file}:${line}, about ${shortNumber(addedUs)}us)`,
  );
  return [
    ...(grown.length === 0 ? [] : [`The CPU time of a job has grown most in ${inWords(grown)}`]),
    ...groupBy(open, ({ why = '' }) => why).map(
      ([why, all]) => `Not counted: ${inWords(all.map(({ name }) => name))}, because ${why}`,
    ),
  ];
}

export function probeRows(document: AgainstDocument): readonly ChangeRow[] {
  return toldOf(document).map(({ cells, verdict, isAccepted, line }) => {
    const mark: ChangeMark = verdict === 'worse' && isAccepted ? 'accepted' : verdict;
    return [...cells, mark, line];
  });
}

export function probeCases(document: AgainstDocument): readonly TestCase[] {
  return toldOf(document).map((one): TestCase => {
    const { name, why, text, place } = one;
    if (why !== undefined) return { name, group: 'probe', outcome: 'skipped', message: why };
    return {
      name,
      group: 'probe',
      outcome: isFailure(one) ? 'failure' : 'passed',
      message: text,
      ...(place && { place }),
    };
  });
}
