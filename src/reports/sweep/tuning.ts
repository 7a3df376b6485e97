/** The report of a sweep over the settings of a user's lock: one table, and a sentence that says which to ship. */
import { formatFigure, formatSettingMs, formatPercent } from '../../base/units.js';
import { isWholeFile } from '../../rules/replay.js';
import { countOf, inWords } from '../../base/words.js';
import { exitCodes, type RunResult } from '../../contract/index.js';
import { hasFailed } from '../../measure/metrics/assessment.js';
import { failedShareOfKey } from '../../measure/metrics/failed.js';
import { assessAlone } from '../../measure/metrics/status.js';
import type { Sweep } from '../../measure/sweeps/sweep.js';
import { assessSettings, isSimulated, rankedSettings } from '../../measure/sweeps/tuning.js';
import type { AssessedSetting, SettingOutcome } from '../../measure/sweeps/tuning.js';
import { optionHeading } from '../../rules/env-values.js';
import { briefTroubleOf } from '../benchmark/exit-line.js';
import { metricCell, violationsCell } from '../benchmark/main-table.js';
import { withRecording } from '../benchmark/recording.js';
import { bugsOf, withDiagnostics } from '../benchmark/simulated.js';
import { thresholdBarsOf, thresholdCell } from '../benchmark/threshold-bars.js';
import { numberCell, type Block, type Cell, type Column, type Table } from '../shared/page.js';
import { settingText } from './measured.js';
import type { SweepRows } from './rows.js';

/** A sentence counts the settings if there are more than this many. */
const mostNamed = 3;
const longestAdvisedMs = 3_600_000;

const outcomeCells: Readonly<Record<SettingOutcome, Cell>> = {
  meets: { text: 'PASS', isGood: true },
  'too close': { text: 'too close', level: 'warning' },
  warns: { text: 'WARN', level: 'warning' },
  inconclusive: { text: 'INCONCLUSIVE', level: 'warning' },
  fails: { text: 'FAIL', level: 'violation' },
  unsafe: { text: 'FAIL', level: 'violation' },
};

const namesOf = (some: readonly AssessedSetting[]): string =>
  some.length > mostNamed
    ? countOf(some.length, 'setting')
    : some.map(({ settings }) => settingText(settings)).join('; ');

/** Shows a threshold's metric, in the colour of its result. A threshold without a value shows the plain metric. */
function cellOf(metric: string, { run, closeCalls }: AssessedSetting): Cell {
  const threshold = run.thresholds.find((one) => one.metric === metric);
  if (threshold === undefined) return metricCell(metric, run);
  if (threshold.observed === null) return { ...metricCell(metric, run), ...(!threshold.ok && { level: 'violation' }) };
  const cell = thresholdCell({ run, closeCalls }, threshold.text);
  return closeCalls.some((one) => one.threshold === threshold) ? { ...cell, text: `${cell.text}?` } : cell;
}

function hottestCell({ run }: AssessedSetting): Cell {
  const hottest = run.hottestKeys?.at(0);
  return numberCell(hottest ? failedShareOfKey(hottest) : null, formatPercent);
}

function remarkOf({ run, outcome }: AssessedSetting): string {
  if (outcome === 'unsafe') return bugsOf(run).length > 0 ? 'has a bug' : 'unsafe';
  return outcome === 'warns' ? (briefTroubleOf(assessAlone(run, false)) ?? '') : '';
}

function tableOf({ options, runs }: Sweep, all: readonly AssessedSetting[], heading: string | undefined): Table {
  const [first, ...others] = options.map(({ name }) => name);
  const limited = all.flatMap(({ run }) => run.thresholds.map(({ metric }) => metric));
  const metrics = [...new Set(['failed', 'wait.mean', 'wait.p99', ...limited])];
  const columnOf = (title: string, cell: (one: AssessedSetting) => Cell): Column => ({ title, cells: all.map(cell) });
  const columns: Column[] = [
    ...others.map((name) => ({
      ...columnOf(optionHeading(name), ({ settings }) => ({ text: settings[name] })),
      isLabel: true,
    })),
    { ...columnOf('result', ({ outcome }) => outcomeCells[outcome]), isLeftAligned: true },
    ...metrics.map((metric) => columnOf(metric, (one) => cellOf(metric, one))),
    ...(all.some(({ run }) => run.hottestKeys)
      ? [{ ...columnOf('hottest key failed', hottestCell), head: ['hottest key', 'failed'] as const, rank: 2 }]
      : []),
    { ...columnOf('commands', ({ run }) => metricCell('commandsPerGrant', run)), rank: 1 },
  ];
  if (!limited.includes('violations') && all.some(({ run }) => hasFailed(run) && bugsOf(run).length === 0))
    columns.push(columnOf('violations', ({ run }) => violationsCell(run)));
  if (all.some(remarkOf)) columns.push({ ...columnOf('why', (one) => ({ text: remarkOf(one) })), isLeftAligned: true });
  return {
    kind: 'table',
    ...(heading !== undefined && { title: heading, shortTitle: '' }),
    label: optionHeading(first),
    hasValueLabels: true,
    isFinding: true,
    rows: all.map(({ settings }) => ({
      label: settings[first],
      link: runs.find((one) => one.settings === settings)?.result?.folder ?? null,
    })),
    columns,
    remarks: [],
  };
}

/** Leads with the best setting, and recommends it only if faults were injected into it. */
function answerOf(all: readonly AssessedSetting[]): readonly string[] {
  const { metric, ranked, tied } = rankedSettings(all);
  const goal = inWords([...new Set(all.flatMap(({ run }) => run.thresholds.map(({ text }) => text)))]);
  const best = ranked.at(0);
  const buggy = all.filter(({ run }) => bugsOf(run).length > 0);
  const bugs = buggy.length === 0 ? [] : [`The simulation found a bug with ${namesOf(buggy)}.`];
  if (best === undefined) {
    const isOpen = all.some(({ outcome }) => outcome === 'inconclusive');
    const isAboutGoal = goal !== '' && all.every(({ outcome }) => outcome !== 'unsafe' && outcome !== 'warns');
    return [
      [`No setting ${isAboutGoal ? `${isOpen ? 'clearly ' : ''}meets ${goal}` : 'can be recommended'}.`, ...bugs].join(
        ' ',
      ),
    ];
  }
  const [meets, meet] = goal === '' ? ['passes', 'pass'] : [`meets ${goal}`, `meet ${goal}`];
  const count = `${ranked.length} of ${all.length} settings ${meet}`;
  if (!isSimulated(best.run))
    return [
      `${ranked.length === 1 ? `One setting ${meets}` : count}, but none is recommended, because the search for bugs did not finish.`,
      ...bugs,
    ];
  const isSure = all.every(({ outcome }) => outcome !== 'too close');
  const rank =
    tied.length === 0
      ? `this one has the lowest ${metric} (${cellOf(metric, best).text})`
      : `this one ties with ${namesOf(tied)}: the run cannot tell their ${metric} apart`;
  const reason =
    ranked.length === 1 ? `It is the only setting that ${isSure ? '' : 'clearly '}${meets}` : `${count}, and ${rank}`;
  const failed = all.filter(
    ({ outcome, run }) => outcome === 'fails' || (outcome === 'unsafe' && bugsOf(run).length === 0),
  );
  const safety = best.run.lockTest?.isUnsearched
    ? 'Its base cases passed, but no faults were injected'
    : 'Its simulation found no bug';
  const unconfirmed = inWords(best.closeCalls.map(({ threshold }) => threshold.text));
  return [
    best.outcome === 'meets'
      ? `Recommended: ${settingText(best.settings)}. ${reason}. ${safety}.`
      : `Best so far: ${settingText(best.settings)}. It met every limit, but the run is too short to confirm ${unconfirmed}. ${safety}.`,
    ...bugs,
    ...(failed.length === 0 ? [] : [`Failed: ${namesOf(failed)}.`]),
  ];
}

/** Says how long to measure the settings whose limit lies within their interval. */
function closeTexts(all: readonly AssessedSetting[]): readonly string[] {
  const close = all.filter(({ outcome }) => outcome === 'too close');
  const named = close.slice(0, mostNamed).map(({ settings, closeCalls, run }) => {
    const [{ threshold, low, high, neededMs }] = closeCalls.toSorted((a, b) => b.neededMs - a.neededMs);
    const range = [low, high].map((value) => formatFigure(value, threshold.unit)).join(' to ');
    // In a replay, `--duration` is recorded time.
    const duration = formatSettingMs(10_000 * Math.ceil((neededMs * (run.replay?.speed ?? 1)) / 10_000));
    const file = run.replay && isWholeFile(run.replay) ? ' and a recording of that length' : '';
    const advice =
      neededMs > longestAdvisedMs
        ? 'Deciding that would take more than an hour'
        : `Measure it with --duration ${duration}${file}`;
    return `Too close to tell for ${settingText(settings)}: ${threshold.metric} is ${range} (95 % interval). ${advice}.`;
  });
  const more = close.length - named.length;
  return more === 0 ? named : [...named, `${countOf(more, 'more setting')} too close to tell.`];
}

/** Keeps violations and warnings visible. Drops the other results of each setting, which know no close calls. */
function asDetails(block: Block): readonly Block[] {
  if (block.kind === 'diagnostic' || block.kind === 'lines' || (block.kind === 'table' && block.isFinding)) return [];
  if (block.kind === 'findings') return [block];
  return [{ ...block, isDetail: true, ...(block.kind === 'table' && { isLeading: false }) }];
}

/** @param usual The report that any other sweep would get. It becomes the details. */
export function tuningRows(sweep: Sweep, usual: SweepRows): SweepRows {
  const all = assessSettings(sweep.runs);
  // The main table begins with the uncontended rows, but the settings are compared under the load that follows them.
  const uncontendedRows = all.filter(({ run }) => run.freeKey !== null).length;
  const heading = usual.blocks.find((block) => block.kind === 'table')?.rows.at(uncontendedRows)?.heading;
  const simulated = all.flatMap(({ run, settings }): RunResult[] =>
    isSimulated(run) || bugsOf(run).length > 0
      ? [{ ...run, strategy: `${run.strategy} (${settingText(settings)})` }]
      : [],
  );
  // Several settings usually have the same bug, so only the first one shows it.
  const firstBuggy = simulated.find((run) => bugsOf(run).length > 0);
  const shown = simulated.filter((run) => run === firstBuggy || bugsOf(run).length === 0);
  const found = withDiagnostics(shown, []);
  // All settings usually have the same warnings too.
  const diagnostics = found.flatMap((block): Block[] => {
    if (block.kind !== 'diagnostic') return [block.kind === 'lines' ? { ...block, isDetail: true } : block];
    const same = found.filter((one) => one.kind === 'diagnostic' && one.summary === block.summary);
    if (same[0] !== block) return [];
    return [same.length === 1 ? block : { ...block, subject: countOf(same.length, 'setting') }];
  });
  const missing = sweep.runs.filter(({ result }) => result === null).length;
  const conclusions = [
    ...answerOf(all),
    ...closeTexts(all),
    ...(missing === 0 ? [] : [`Not measured: ${countOf(missing, 'setting')}.`]),
  ];
  // A FAIL directly before the recommendation would seem to be about that setting.
  const failed = all.filter(({ outcome }) => outcome === 'fails').length;
  const isMixed = sweep.exitCode === exitCodes.threshold && failed > 0 && failed < all.length;
  const reasons = isMixed ? [`${failed} of ${all.length} settings failed a threshold.`] : [];
  return {
    answer: [],
    notes: [...usual.answer.map((text) => ({ text })), ...(usual.notes ?? [])].map((note) => ({
      ...note,
      shown: 'in full report',
    })),
    blocks: [
      withRecording(
        tableOf(sweep, all, heading),
        all.map(({ run }) => run),
      ),
      ...diagnostics,
      ...usual.blocks.flatMap(asDetails),
    ],
    ...thresholdBarsOf(all.map((one) => ({ ...one, label: settingText(one.settings) }))),
    conclusions,
    statements: [...reasons, ...conclusions],
    coversWarning: true,
  };
}
