/** The parts of the report of `compare --against` about the probes on a real server, and the client's CPU time. */
import { formatCount, formatFigure } from '../../base/units.js';
import { inWords } from '../../base/words.js';
import {
  probeKinds,
  probeSizes,
  type CpuChange,
  type HeldCpuChange,
  type JobsAtOnce,
  type ProbeChange,
  type ProbeName,
} from '../../contract/probes.js';
import type { State } from '../../measure/compare/checks/checks.js';
import { realTimeName, type AgainstDocument } from '../../measure/compare/against-document.js';
import { allowanceOf } from '../../measure/compare/allowance.js';
import { cpuFailure } from '../../measure/compare/probes/verdicts.js';
import { acceptValue } from '../../rules/limits.js';
import { excessText, limitOf, notCounted, risesFrom, shortNumber } from '../shared/changes.js';
import type { MetricChange } from './metric-change.js';

/** A value differs between runs, so its size for `--accept` gets this margin. */
const margin = 1.5;
const heldLocks = formatCount(probeSizes.heldLocks);

const labels: Readonly<Record<ProbeName, string>> = {
  'cost.wakeUp': 'handoff to one waiter',
  'cost.waiterRequests': 'requests per second per waiter',
  'cost.manyNames': `round trips for ${probeSizes.names} concurrent keys`,
  'cost.blockedNames': 'unrelated keys block each other',
  'cost.rowsRead': `rows read with ${heldLocks} locks held`,
};

function cellsOf(
  { baseline, candidate }: ProbeChange | CpuChange | JobsAtOnce,
  format: (value: number) => string,
): { before: string; now: string } {
  const cell = (value: number | null): string => (value === null ? notCounted : format(value));
  return { before: cell(baseline), now: cell(candidate) };
}

const timeText = (us: number): string => formatFigure(us, 'us');

export function probeChange(change: ProbeChange, mark: State, { accepted }: AgainstDocument): MetricChange {
  const { name, cause, baseline, candidate, verdict, why } = change;
  const common = { name, label: labels[name], mark, why };
  if (name === 'cost.blockedNames') {
    const example = cause ? `, such as ${cause.text}` : '';
    const text = candidate ? `unrelated keys block each other${example}` : 'no keys were seen to block each other';
    return { ...common, ...cellsOf(change, (count) => (count > 0 ? 'yes' : 'not seen')), text, accept: name };
  }
  const kind = probeKinds[name];
  const { before, now } = cellsOf(change, kind.unit === 'us' ? timeText : shortNumber);
  const texts: Readonly<Record<typeof name, string>> = {
    'cost.wakeUp': `the handoff to a waiter takes ${now}`,
    'cost.waiterRequests': `a waiter sends ${now} requests per second`,
    'cost.manyNames': `locking ${probeSizes.names} different keys concurrently takes ${now} round trips`,
    'cost.rowsRead': `with ${heldLocks} other locks held, an acquire + release reads ${now} rows`,
  };
  const row = { ...common, before, now, text: `${texts[name]} instead of ${before}` };
  if (verdict !== 'worse' || baseline === null || candidate === null) return row;
  return {
    ...row,
    excess: excessText(baseline, candidate, limitOf(name, kind, baseline, accepted), kind.unit),
    accept: acceptValue(name, kind, margin * candidate),
    observed: cause?.text,
    source: cause?.origin,
  };
}

export function parallelChange(change: JobsAtOnce, mark: State): MetricChange {
  const { before, now } = cellsOf(change, shortNumber);
  return {
    name: 'parallel keys',
    label: 'keys locked in parallel',
    before,
    now,
    mark,
    text: `one process holds only ${now} of ${probeSizes.names} different keys in parallel instead of ${before}`,
    why: change.why,
  };
}

export function cpuChange(
  cpu: CpuChange | HeldCpuChange,
  mark: State,
  { exact, accepted, probes }: AgainstDocument,
): MetricChange {
  const { baseline, candidate, grown, why } = cpu;
  const { before, now } = cellsOf(cpu, timeText);
  const functions = grown.map(
    ({ name, file, line, addedUs }) => `${name || 'a function'} (${file}:${line}, about +${shortNumber(addedUs)}us)`,
  );
  const first = grown.at(0);
  const limit = risesFrom(cpuFailure, (allowanceOf(exact, accepted, probes) ?? 1) * (baseline ?? 0));
  const locks = 'locks' in cpu ? formatCount(cpu.locks) : null;
  const text = `an acquire + release takes ${now} of client CPU instead of ${before}`;
  return {
    name: locks === null ? 'client CPU' : 'client CPU, locks held',
    label: locks === null ? 'client CPU per acquire + release' : `client CPU with ${locks} locks held`,
    before,
    now,
    mark,
    text: locks === null ? text : `with ${locks} other locks held, ${text}`,
    excess: baseline === null || candidate === null ? undefined : excessText(baseline, candidate, limit, 'us'),
    accept: realTimeName,
    observed: first && `CPU time grew most in ${inWords(functions)}`,
    source: first?.isInPackage === false ? { file: first.file, line: first.line } : null,
    why,
  };
}
