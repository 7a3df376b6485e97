/**
 * Reports the incidents of a benchmark: a short sentence at the top of the report, and a diagnostic for each. Runs that
 * had the same incident, such as the rows of a sweep, share both.
 */
import { documentPath } from '../../base/documents.js';
import { formatCount, formatMs } from '../../base/units.js';
import { countOf, inWords, rangeText } from '../../base/words.js';
import type { RunResult, Verdict } from '../../contract/index.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import { isExclusion, isViolation } from '../../verify/checks/shared/run-checks.js';
import type { Diagnostic, EvidencePart, LabelledLine } from '../shared/diagnostic-blocks.js';
import { evidenceItemsOf } from '../shared/evidence.js';
import type { Block } from '../shared/page.js';
import { lateViolationsOf, namesOf, shownFaults, trialsText } from './run-facts.js';
import { checkText, countOfIncident, extentText, failureText, summaryOfIncident } from './failed-checks.js';
import { faultsBefore } from './faults.js';
import { explanationOf } from './incident-causes.js';
import { checksOf, damageIn, incidentsOf, violationsOf, type Incident } from './incidents.js';
import { subjectOf } from '../../rules/subject.js';

/** A sentence counts the runs of each design if their names together are longer than this. */
const longestNames = 60;
/** A diagnostic counts its further runs after this many. Its evidence covers all of them. */
const mostRuns = 8;
/** A check can have evidence for each of thousands of keys. */
const mostEvidence = 12;

function lockNamesOf(runs: readonly RunResult[]): string {
  if (namesOf(runs).length <= longestNames) return namesOf(runs);
  return inWords(
    [...Map.groupBy(runs, ({ design }) => design)].map(([design, of]) =>
      of.length === 1 ? of[0].strategy : `${design} (${of.length} runs)`,
    ),
  );
}

/** A check counts the whole run, so its count can include the effects of a fault that began after the incident. */
function scopeOf({ run, main }: Incident): string {
  const faults = shownFaults(run).filter(({ effective }) => effective);
  return faults.length > faultsBefore(run, main.check).length ? ' in the whole run' : '';
}

function extentOf(incident: Incident): string {
  const { run, main } = incident;
  const isOnlyLate = lateViolationsOf(run) > 0 && run.repeats.every(({ violations }) => violations === 0);
  const text = extentText(main, countOfIncident(incident));
  if (isOnlyLate && isViolation(main)) return `${text}, in the late-release phase`;
  return main.evidence.some(({ kind }) => kind === 'stall') ? text : text + scopeOf(incident);
}

/** Returns one sentence for each kind of violation, such as "single: two clients held the lock at the same time". */
export function violationAnswer(runs: readonly RunResult[]): readonly string[] {
  return [...Map.groupBy(runs.flatMap(violationsOf), summaryOfIncident)].map(([summary, incidents]) => {
    const [first] = incidents;
    const subject = lockNamesOf(incidents.map(({ run }) => run));
    if (incidents.length > 1 || subjectOf(first.run).hasOwnCheck) return `${subject}: ${summary}.`;
    return `${subject}: ${summary} (${damageTexts(incidents)[0] ?? extentOf(first)}).`;
  });
}

function lockTexts(incidents: readonly Incident[]): readonly string[] {
  const texts = incidents.map((incident) => {
    const { strategy, trials } = incident.run;
    const ofTrials = trials !== null && trials.violated > 0 ? ` (violations in ${trialsText(trials)})` : '';
    return `${strategy}, ${extentOf(incident)}${ofTrials}`;
  });
  if (texts.length <= mostRuns) return texts;
  return [...texts.slice(0, mostRuns), `and ${countOf(texts.length - mostRuns, 'more run')}`];
}

function faultTexts({ run, main }: Incident): readonly string[] {
  return faultsBefore(run, main.check).map(
    ({ name, startedMs, what }) => `${name} at ${formatMs(startedMs)}${what === '' ? '' : `: ${what}`}`,
  );
}

/** Returns one text for each workload, because each has its own kind of damage. */
function damageTexts(incidents: readonly Incident[]): readonly string[] {
  return [...Map.groupBy(incidents, ({ run }) => run.workload)].flatMap(([, of]) => {
    const damages = of.flatMap((incident) => damageIn(incident) ?? []).sort((a, b) => b.count - a.count);
    if (damages.length === 0) return [];
    const text = `${rangeText(damages.map(({ count }) => count))} ${damages[0].words}`;
    if (incidents.length === 1) return text + scopeOf(incidents[0]);
    if (damages.length < incidents.length) return `${text} in ${damages.length} of ${incidents.length} runs`;
    return `${text} in each run`;
  });
}

function alsoTexts(incidents: readonly Incident[]): readonly string[] {
  const failures = incidents.flatMap((incident) =>
    incident.consequences
      .filter(({ check }) => check !== 'lost-updates' || damageIn(incident) === null)
      .map((verdict) => ({ text: checkText(incident.run, verdict), check: verdict.check })),
  );
  return [...Map.groupBy(failures, ({ text }) => text)].map(([text, of]) => {
    const share = of.length < incidents.length ? `, in ${of.length} of ${incidents.length} runs` : '';
    return `${text}${share} [${of[0].check}]`;
  });
}

function evidencePart(run: RunResult, verdict: Verdict): EvidencePart {
  const items = evidenceItemsOf(verdict);
  const hidden = items.length - mostEvidence;
  const isConfirmed = isExclusion(verdict) && run.verdicts.filter(isExclusion).filter(isViolation).length > 1;
  return {
    lock: run.strategy,
    heading: `${run.strategy} [${verdict.check}]: ${failureText(run, verdict)}`,
    items: [
      ...items.slice(0, mostEvidence),
      ...(hidden > 0 ? [`The JSON result has ${formatCount(hidden)} more.`] : []),
      ...(isConfirmed ? ['A second, independent check confirms it [mutual-exclusion-recheck].'] : []),
    ],
  };
}

/** @param isShared True if the diagnostic covers several runs, and so describes only the faults of the first. */
function evidenceOf(incident: Incident, isShared: boolean): readonly EvidencePart[] {
  const [first, ...others] = checksOf(incident).map((verdict) => evidencePart(incident.run, verdict));
  const faults = isShared ? faultTexts(incident).map((text) => `fault ${text}`) : [];
  return [{ ...first, items: [...faults, ...first.items] }, ...others];
}

function diagnosticOf(incidents: readonly Incident[]): Diagnostic {
  const [first] = incidents;
  const { check } = first.main;
  const { cause, design, advice, docs } = explanationOf(first);
  const isShared = incidents.length > 1;
  const level = isViolation(first.main) ? 'violation' : 'warning';
  const lines = (label: string, texts: readonly (string | undefined)[]): LabelledLine[] =>
    texts.flatMap((text) => (text === undefined ? [] : { label, text }));
  const faults = faultTexts(first).map((text) => (isShared ? `${text} (run: ${first.run.strategy})` : text));
  const damages = damageTexts(incidents).map((text) => (check === 'lost-updates' ? text : `${text} [lost-updates]`));
  const parts = incidents.flatMap((incident) => evidenceOf(incident, isShared));
  return {
    kind: 'diagnostic',
    level,
    label: level,
    name: `[${check}]`,
    summary: summaryOfIncident(first),
    explanation: [
      ...lines('Lock', lockTexts(incidents)),
      ...lines('Fault', faults),
      ...lines('Cause', [cause]),
      ...lines('Design', [design]),
      ...lines('Damage', damages),
      ...lines('Also', alsoTexts(incidents)),
      ...lines('Advice', [advice]),
    ],
    trace: { kind: 'evidence', title: 'Evidence', isDetail: true, parts },
    actions: [{ label: 'Docs', code: documentPath(docs) }],
  };
}

/** Returns the same text for incidents that differ only in their run and their numbers. */
function identityOf(incident: Incident): string {
  const { run, main } = incident;
  const faults = faultsBefore(run, main.check).map(({ name }) => name);
  const kind = [main.check, isViolation(main), summaryOfIncident(incident)];
  return JSON.stringify([kind, faults, run.failover?.how, explanationOf(incident)]);
}

/** Puts the violations of `runs` above `tables`, and the failures of checks that a lock does not guarantee below. */
export function withViolations(runs: readonly RunResult[], tables: readonly Block[]): readonly Block[] {
  const locks = runs.filter((run) => !subjectOf(run).hasOwnCheck);
  // The strategy `none` comes last, because it has no lock and is expected to fail.
  const ordered = [...locks.filter((run) => !runsWithoutLock(run)), ...locks.filter(runsWithoutLock)];
  const diagnostics = [...Map.groupBy(ordered.flatMap(incidentsOf), identityOf)].map(([, of]) => diagnosticOf(of));
  return [
    ...diagnostics.filter(({ level }) => level === 'violation'),
    ...tables,
    ...diagnostics.filter(({ level }) => level === 'warning'),
  ];
}
