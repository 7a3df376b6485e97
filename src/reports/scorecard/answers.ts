/** Recommends a solution for each of three needs: avoiding duplicate work, protecting shared data, and payments. */
import { backends } from '../../backends/registry.js';
import { commandLine, withFullStop } from '../../base/command-line.js';
import { documentPath } from '../../base/documents.js';
import { inWords } from '../../base/words.js';
import { initCommandFor, sourceOf } from '../../rules/lock-sources.js';
import { choose, isBrokenByReplica, mostNamed, untestedOf } from '../../scorecard/choice.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { fencingAdvice, postgresCondition, postgresConditionDocs } from '../shared/advice.js';
import type { LabelledLine, LabelledLines } from '../shared/diagnostic-blocks.js';
import { unsafeCount } from './cells.js';
import { whyInconclusive } from './decision.js';

/** The sources of fencing tokens to suggest if none of the tested locks has reliable ones. */
const tokenSources = ['etcd', 'postgres-lease'];

/** Returns a short description of a lock, such as "5 independent Redis servers". */
export function aboutLock({ backend, topology, servers, hasTokens, endsWithSession, lockTest }: ScorecardRow): string {
  const product = backends[backend].product;
  const onPostgres = endsWithSession === true ? 'a PostgreSQL advisory lock' : 'a row in a PostgreSQL table';
  const where = {
    none: 'no server',
    single: backend === 'postgres' && lockTest === undefined ? onPostgres : `one ${product} server`,
    quorum: `${servers} independent ${product} servers`,
    replicated: `${product} with replicas`,
    sentinel: 'Redis with replicas and Sentinel',
    'redis-cluster': 'a Redis Cluster',
    cluster: `a cluster of ${servers} servers`,
  }[topology];
  return hasTokens && backend === 'redis' ? `${where}, with fencing tokens` : where;
}

function named(rows: readonly ScorecardRow[]): string {
  const names = rows.map(({ strategy }) => strategy);
  return inWords(names, 'or');
}

/** @param judged The locks that are no substitute for another one, because their own results decide about them. */
function codeLines(row: ScorecardRow, judged: readonly ScorecardRow[]): readonly LabelledLine[] {
  const source = row.lockTest === undefined ? sourceOf(row.strategy) : null;
  if (source === null) return [];
  const { command, isPackage, substitute } = source;
  const code = row.benchmark?.code ?? row.confirmation?.code ?? command;
  if (substitute === undefined || row.benchmark?.code) return [{ label: isPackage ? 'install' : 'generate', code }];
  if (judged.some(({ strategy }) => strategy === substitute.design)) return [];
  return [{ label: 'nearest', text: `${substitute.text}:`, code }];
}

function untestedLines(rows: readonly ScorecardRow[]): readonly LabelledLine[] {
  return rows.flatMap((row) => {
    const untested = untestedOf(row);
    return untested.length === 0
      ? []
      : { label: 'caution', text: `${row.strategy} has no result for: ${untested.join('; ')}` };
  });
}

function duplicateWorkLines(rows: readonly ScorecardRow[]): readonly LabelledLine[] {
  const { simplest, kept, fast, survivors } = choose(rows);
  if (simplest === undefined) return [{ label: 'use', text: 'none of these locks' }];
  const lines: LabelledLine[] = [
    { label: 'use', text: `${named([simplest])}: ${aboutLock(simplest)}` },
    ...codeLines(
      simplest,
      rows.filter((row) => !fast.includes(row)),
    ),
  ];
  if (kept !== undefined && kept !== simplest) lines.push({ label: 'or', text: `keep ${kept.strategy}` });
  const others = survivors.slice(0, mostNamed);
  if (others.length > 0 && !survivors.includes(simplest))
    lines.push({ label: 'or', text: `${named(others)}, to survive the loss of a server` });
  return [...lines, ...untestedLines([simplest])];
}

function durabilityLine(subject: string): LabelledLine {
  return { label: 'requires', text: `${subject}, ${postgresCondition}. See`, code: postgresConditionDocs() };
}

/** Names a lock together with the unsafe results that the table shows for it. */
function conditionalText(row: ScorecardRow): string {
  const onCondition = `${row.strategy}, but only if its database never loses a commit`;
  if (row.cells.some(isBrokenByReplica))
    return `${onCondition}. The tested setup did not meet this condition: its replica was asynchronous, and the lock was unsafe`;
  if (unsafeCount(row) > 0) return `${row.strategy}, although a job can keep running after it has lost the lock`;
  return onCondition;
}

/** Suggests the usual sources of fencing tokens, except those that this scorecard has tested and rejected. */
function untestedSourceLines(rows: readonly ScorecardRow[]): readonly LabelledLine[] {
  const tested = rows.filter(({ missing }) => missing === undefined).map(({ strategy }) => strategy.split('@')[0]);
  const sources = tokenSources.filter((source) => !tested.includes(source));
  if (sources.length === 0) return [{ label: 'otherwise', text: 'none of these locks' }];
  return [
    { label: 'otherwise', text: `none of these locks. Take fencing tokens from ${inWords(sources, 'or')}` },
    { label: 'requires', text: fencingAdvice },
    ...(sources.includes('postgres-lease') ? [durabilityLine('For postgres-lease')] : []),
    { label: 'test them', code: commandLine(`scorecard --strategy ${sources.join()}`) },
  ];
}

/** Names the locks that showed no violation first, and then those that need a condition. */
function fencedLockLines(rows: readonly ScorecardRow[]): readonly LabelledLine[] {
  const { fenced } = choose(rows);
  const sustained = fenced.filter(({ underLoad }) => underLoad?.carries !== false);
  const candidates = (sustained.length > 0 ? sustained : fenced).slice(0, mostNamed);
  if (candidates.length === 0) return untestedSourceLines(rows);
  const onPostgres = candidates.filter(({ backend }) => backend === 'postgres');
  const clean = candidates.filter((row) => unsafeCount(row) === 0 && !onPostgres.includes(row));
  const conditional = candidates.filter((row) => !clean.includes(row));
  const lines: LabelledLine[] = [];
  const offer = (text: string, locks: readonly ScorecardRow[]): void =>
    void lines.push(
      { label: lines.length === 0 ? 'otherwise' : 'or', text },
      ...locks.flatMap((row) => codeLines(row, rows)),
    );
  if (clean.length > 0) offer(`${named(clean)}, which showed no violation`, clean);
  for (const row of conditional) offer(conditionalText(row), [row]);
  lines.push({ label: 'requires', text: fencingAdvice });
  if (onPostgres.length > 0) lines.push(durabilityLine(`For ${named(onPostgres)}`));
  return [...lines, ...untestedLines([...clean, ...conditional])];
}

function sharedDataLines(rows: readonly ScorecardRow[]): readonly LabelledLine[] {
  const text = 'a row lock or a conditional UPDATE in the same transaction, if the data is in one database';
  const measure = { label: 'measure', code: commandLine('--scenario lock-or-database') };
  return [{ label: 'use', text }, measure, ...fencedLockLines(rows)];
}

function paymentLines(): readonly LabelledLine[] {
  return [
    {
      label: 'use',
      text: "a unique constraint in the same transaction, and the payment provider's idempotency key. A balance also needs a row lock or a conditional UPDATE",
    },
    { label: 'generate', code: initCommandFor('unique-key') },
    durabilityLine('In the database'),
    {
      label: 'caution',
      text: 'Providers forget idempotency keys, some after 24 hours. A later retry can charge again.',
    },
  ];
}

export function recommendationOf(rows: readonly ScorecardRow[]): LabelledLines {
  const needs = {
    'If an occasional duplicate job is harmless': duplicateWorkLines(rows),
    'If shared data must stay correct': sharedDataLines(rows),
    'If a payment must never be duplicated': paymentLines(),
  };
  const lines = Object.entries(needs).flatMap(([heading, own]) => own.map((line) => ({ ...line, heading })));
  return { kind: 'lines', isLeading: true, title: 'Recommendation', lines };
}

/** Returns the reasons behind the recommendation, for the full report. */
export function adviceOf(rows: readonly ScorecardRow[]): readonly string[] {
  const { simplest } = choose(rows);
  const texts: string[] = [];
  if (simplest !== undefined && simplest.benchmark?.outcome !== 'meets')
    texts.push(
      'Against duplicate jobs, the scorecard recommends the first listed lock that has no known bug and is not far slower than the fastest. It prefers built-in locks.',
    );
  if (simplest?.backend === 'redis')
    texts.push(`Before you use a published library, read ${documentPath('known-locks.md')}#libraries`);
  return [
    ...texts,
    'A rollback cannot undo a charge at a payment provider. Send the provider an idempotency key, such as the payment ID.',
    'Neither key serialises different payments of one account. Protect a balance with a row lock (SELECT ... FOR UPDATE) or a conditional update (UPDATE ... WHERE balance >= amount).',
  ];
}

/** Returns a sentence for each lock that failed the final load test. */
export function rejectedTexts(rows: readonly ScorecardRow[]): readonly string[] {
  return rows.flatMap(({ strategy, confirmation }) =>
    confirmation?.carries === false
      ? `${strategy} is not recommended, because ${confirmation.why} in the final load test. To reproduce: ${confirmation.command}`
      : [],
  );
}

/**
 * Says which locks lack results, and why.
 * @param tuned The lock whose final load test is reported with its settings instead.
 */
export function notesOf(rows: readonly ScorecardRow[], tuned: string | undefined): readonly string[] {
  return rows.flatMap(({ strategy, missing, breaksWithoutFault, confirmation, benchmark }) => {
    const notes = benchmark?.figures?.warnings.map((text) => `Warning for ${strategy} under your load: ${text}`) ?? [];
    if (benchmark?.outcome === 'unsafe') notes.push(`${strategy} was unsafe under your load, without any fault`);
    if (benchmark?.outcome === 'inconclusive')
      notes.push(`${strategy} has no valid result under your load: ${whyInconclusive(benchmark)}`);
    if (confirmation?.carries === null && strategy !== tuned)
      notes.push(`The final load test of ${strategy} was inconclusive, because ${confirmation.why}`);
    if (missing !== undefined) notes.push(`${strategy} was not tested: ${missing.replace(/\.$/, '')}`);
    if (breaksWithoutFault !== undefined)
      notes.push(
        `${strategy} is unsafe even without a fault, so the table omits it. Reproducing this can take several runs: ${breaksWithoutFault}`,
      );
    return notes.map(withFullStop);
  });
}
