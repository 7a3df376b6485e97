/** The parts of the report of `compare --against` for a lock that programs read. Their names must not change. */
import { growthKinds } from '../../contract/growth.js';
import { costKinds } from '../../contract/index.js';
import { probeKinds } from '../../contract/probes.js';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { isCompared, isWorse } from '../../measure/compare/checks/checks.js';
import type { LockCheck } from '../../measure/compare/checks/of-lock.js';
import { caseOf } from '../shared/gate-words.js';
import type { ChartPoint, Field, Page, JunitCase } from '../shared/page.js';
import { bugCase } from './bug-group.js';
import { atChangedLine } from './diff-line.js';
import { isShown, type Described, type LockReport } from './lock-changes.js';
import { explained, type MetricChange } from './metric-change.js';
import { identicalResult, thresholdCase } from './revision-words.js';
import { slowerText } from './timed-words.js';

export function unfinishedSearchText({ exact }: AgainstDocument): string {
  return exact.candidate.isProtectionUnknown
    ? 'stalls disturbed every test of how the lock protects a long job'
    : 'the lock crashed early, or too many test cases had no result';
}

const groups: Partial<Record<LockCheck['kind'], string>> = {
  'parallel keys': 'probe',
  cpu: 'probe',
  'two holders': 'real time',
};

function metricCase(check: Described, row: MetricChange, { exact }: AgainstDocument): JunitCase {
  const group = groups[check.kind] ?? check.kind;
  if (!isWorse(check)) return caseOf(check, group, row.why ?? `${row.label}: ${row.now}`);
  // An annotation needs a line. Without a better one, that of a probe goes to the lock's first command.
  const firstCommand = exact.candidate.costs?.commands.find(({ origin }) => origin !== null)?.origin;
  return caseOf(
    check,
    group,
    explained(row),
    row.source ?? (check.kind === 'probe' && row.excess ? firstCommand : null),
  );
}

function casesOf(check: Described, document: AgainstDocument): JunitCase | readonly JunitCase[] {
  const { kind, state, row } = check;
  if (kind === 'bug') return bugCase(check);
  if (kind === 'threshold') return thresholdCase(check);
  if (kind === 'lost growth') return caseOf(check, 'growth', check.why);
  if (kind === 'baseline') return caseOf(check, 'validity', document.whyNoBaseline ?? '');
  if (kind === 'search') {
    const ifSkipped = document.isIdentical ? identicalResult : unfinishedSearchText(document);
    return caseOf(check, 'validity', state === 'same' ? '' : ifSkipped);
  }
  if (kind === 'timed load')
    return caseOf(check, 'real time', isWorse(check) ? slowerText(check.part) : check.part.why || check.part.verdict);
  if (row === undefined || kind === 'timed metric' || (kind === 'two holders' && state !== 'newBug')) return [];
  return metricCase(check, row, document);
}

export const againstCases = ({ checks, document }: LockReport): readonly JunitCase[] =>
  checks.flatMap((check) => casesOf(check, document)).map((one) => atChangedLine(one, document.changedLines));

/** Returns the name, the unit and both values of a metric. Null for any other check. */
function figuresOf(check: LockCheck): readonly Field[] | null {
  const both = ({ baseline, candidate }: Record<'baseline' | 'candidate', number | null>) => [baseline, candidate];
  switch (check.kind) {
    case 'cost':
    case 'probe':
      return [check.id, { ...costKinds, ...probeKinds }[check.change.name].unit, ...both(check.change)];
    case 'parallel keys':
      return ['jobsAtOnce', 'number', ...both(check.change)];
    case 'cpu':
      return [check.id, 'us', ...both(check.change)];
    case 'timed metric':
      return [check.id, check.metric?.unit ?? 'hz', ...both(check.metric ?? { baseline: null, candidate: null })];
    case 'growth': {
      const { baseline, candidate } = check.change;
      return isShown(check)
        ? [check.id, growthKinds[candidate.name].unit, baseline?.large ?? null, candidate.large]
        : null;
    }
    default:
      return null;
  }
}

function csvVerdict(check: LockCheck): string {
  if (!isCompared(check)) return 'unknown';
  return isWorse(check) ? 'worse' : check.state;
}

export function againstCsv({ checks, document: { strategy, revision } }: LockReport): Page['csvTable'] {
  return {
    columns: ['strategy', 'revision', 'cost', 'unit', 'baseline', 'candidate', 'verdict'],
    rows: checks.flatMap((check) => {
      const figures = figuresOf(check);
      return figures === null ? [] : [[strategy, revision.commit, ...figures, csvVerdict(check)]];
    }),
  };
}

export function againstPoints({ strategy, exact }: AgainstDocument): readonly ChartPoint[] {
  return exact.costs.flatMap(({ name, candidate: value }) => {
    const { unit, title: extra } = costKinds[name];
    return value === null ? [] : { name: `${strategy}: ${name}`, unit, value, extra, better: 'smaller' as const };
  });
}
