/** Says what `compare --against` has not counted or measured for a lock, and why. */
import { inWords } from '../../base/words.js';
import { growthNames } from '../../contract/growth.js';
import { exitCodes, isReplayCost } from '../../contract/index.js';
import { wakesSooner, type AgainstDocument, type Version } from '../../measure/compare/against-document.js';
import { isRequiredAndOpen, ofKind } from '../../measure/compare/checks/checks.js';
import { allowanceOf } from '../../measure/compare/allowance.js';
import { replayLines } from '../../rules/replay-text.js';
import type { LabelledLine } from '../shared/diagnostic-blocks.js';
import { largeText } from '../shared/growth.js';
import { inconclusiveLoads, rowsOf, type LockReport } from './lock-changes.js';
import { timedGaps } from './timed-words.js';

interface Gap {
  readonly name: string;
  readonly why: string;
}

const notSimulated = 'the lock cannot run on a simulated clock';

const whyUncounted = ({ costs }: Version): string => costs?.whyMissing ?? notSimulated;

function byReason(gaps: readonly Gap[]): readonly (readonly [names: string, why: string])[] {
  return [...Map.groupBy(gaps, ({ why }) => why)].map(([why, all]) => [inWords(all.map(({ name }) => name)), why]);
}

/** Returns the metrics that make a comparison inconclusive, because only the old version has them. */
function lostMetrics({ checks, document }: LockReport): readonly Gap[] {
  const why = whyUncounted(document.exact.candidate);
  const costs = ofKind(checks, 'cost').flatMap((one) =>
    isRequiredAndOpen(one) && !isReplayCost(one.id) ? { name: one.id, why } : [],
  );
  return costs.length > 0 ? costs : ofKind(checks, 'lost growth').map((one) => ({ name: one.id, why: one.why }));
}

/** Returns why `--load FILE` was not replayed. Undefined if it was. */
export function whyNoReplay({ exact: { baseline, candidate } }: AgainstDocument): string | undefined {
  return [candidate, baseline].map((version) => version?.costs?.skipped?.['replay.failed']).find(Boolean);
}

export function lostReasons(report: LockReport): readonly string[] {
  const why = whyNoReplay(report.document);
  return [
    ...byReason(lostMetrics(report)).map(([names, reason]) => `${names} can no longer be counted, because ${reason}`),
    ...(why === undefined ? [] : [`your traffic was not replayed, because ${why}`]),
  ];
}

/** Returns each metric that a version has no value for. */
function gapsOf(version: Version, { exact }: AgainstDocument): readonly Gap[] {
  const { costs, growth } = version;
  if (costs === null) return [{ name: 'all costs', why: notSimulated }];
  const names = exact.costs
    .map(({ name }) => name)
    .filter((name) => costs.values[name] === undefined && !isReplayCost(name));
  const gaps = names.map((name) => ({ name, why: costs.skipped?.[name] ?? whyUncounted(version) }));
  if (growth === undefined) return [...gaps, { name: 'scaling', why: costs.whyMissing ?? 'this result lacks it' }];
  return [
    ...gaps,
    ...growthNames.flatMap((name) => {
      const why = growth.missing[name];
      return why === undefined ? [] : { name, why };
    }),
  ];
}

function uncountedTexts(report: LockReport): readonly string[] {
  const { document } = report;
  const { exact, revision } = document;
  const named = new Set(lostMetrics(report).map(({ name }) => name));
  const versions = [
    ['', exact.candidate],
    [` on ${revision.name}`, exact.baseline],
  ] as const;
  return versions.flatMap(([where, version]) => {
    const gaps = version === null ? [] : gapsOf(version, document).filter(({ name }) => !named.has(name));
    for (const { name } of gaps) named.add(name);
    return byReason(gaps).map(([names, why]) => `${names}${where}, because ${why}`);
  });
}

function skippedTexts(document: AgainstDocument): readonly string[] {
  const { exact, accepted, probes, realTime, exitCode } = document;
  const allowance = allowanceOf(exact, accepted, probes);
  const texts: string[] = [];
  const whyUnmixed = exact.mixedVersions?.whyUntested;
  if (whyUnmixed) texts.push(`whether both versions exclude each other, because ${whyUnmixed}`);
  if (allowance !== null && realTime.length > 0) {
    const allowed = `. They also allow the uncontended acquire to be ${Number(allowance.toPrecision(2))} times slower`;
    texts.push(`contended throughput, because higher costs were accepted${allowance > 1 ? allowed : ''}`);
  } else if (allowance !== null && exitCode === exitCodes.ok)
    texts.push('all timed benchmarks, so a slowdown beyond the accepted costs would go unnoticed');
  if (document.heldCpu === null)
    texts.push('client CPU with many locks held, because at least one version could not hold that many in one process');
  if (wakesSooner(document))
    texts.push('contended throughput, because the old version leaves waiters asleep, which looks fast in a benchmark');
  return texts;
}

export function gapLines(report: LockReport): readonly LabelledLine[] {
  const { document } = report;
  if (document.isIdentical) return [];
  const figures = document.exact.candidate.growth?.figures ?? [];
  const cutOff = figures.filter(({ isAtLeast }) => isAtLeast).map((one) => `${one.name} (${largeText(one)})`);
  const unfinished = rowsOf(report, 'probe', 'parallel keys', 'cpu').flatMap(({ name, why }) =>
    why === undefined ? [] : { name, why },
  );
  const texts = {
    Inconclusive: [
      ...byReason(unfinished).map(([names, why]) => `${names}, because ${why}`),
      ...timedGaps(inconclusiveLoads(report)),
    ],
    'Not counted': uncountedTexts(report),
    'Cut off': cutOff.length === 0 ? [] : [`counting stopped at a limit for ${inWords(cutOff)}`],
    Skipped: skippedTexts(document),
    Traffic: replayLines(document.traffic?.replay),
  };
  return Object.entries(texts).flatMap(([label, all]) => all.map((text) => ({ label, text })));
}
