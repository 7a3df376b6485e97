/** Recommends a solution for each of three needs: avoiding duplicate work, protecting shared data, and payments. */
import { commandLine, withFullStop } from '../../base/command-line.js';
import { noFigure } from '../../base/units.js';
import { choose, mostNamed, withCode, untestedOf } from '../../scorecard/choice.js';
import { mistakesOf, type ScorecardRow } from '../../scorecard/row.js';
import { codeHint, mistakeText } from '../shared/lock-findings.js';
import type { Table } from '../shared/page.js';
import { inWords } from '../shared/text.js';
import { documentPath } from '../../base/documents.js';
import { backends } from '../../backends/registry.js';
import { fencingAdvice, postgresCondition } from '../shared/advice.js';

/** Returns a short description of a lock, such as "5 independent Redis servers". */
export function aboutLock({ backend, topology, servers, hasTokens, endsWithSession, lockTest }: ScorecardRow): string {
  const product = backends[backend].product;
  const onPostgres = endsWithSession === true ? 'an advisory lock of PostgreSQL' : 'a row in a PostgreSQL table';
  const where = {
    none: 'no server',
    single: backend === 'postgres' && lockTest === undefined ? onPostgres : `one ${product} server`,
    quorum: `${servers} independent ${product} servers`,
    replicated: `${product} with replicas`,
    sentinel: 'Redis with replicas and Sentinel',
    'redis-cluster': 'a Redis Cluster',
    cluster: `a cluster of ${servers} servers`,
  }[topology];
  return hasTokens && backend === 'redis' ? `${where}, with tokens` : where;
}

/** Returns a lock's name, followed by a short description in parentheses. The description lists untested faults. */
function named(row: ScorecardRow): string {
  const untested = untestedOf(row);
  const parts = [
    aboutLock(row),
    ...(row.backend === 'postgres' ? [postgresCondition] : []),
    ...(untested.length === 0 ? [] : [`not tested: ${inWords(untested)}`]),
  ];
  return `${row.strategy} (${parts.join('; ')})`;
}

function librariesFor({ backend }: ScorecardRow): readonly string[] {
  return backend === 'redis'
    ? [`Before you use a published library, read ${documentPath('known-locks.md')}#libraries`]
    : [];
}

function codeOf(row: ScorecardRow | undefined): string {
  if (row?.confirmation?.code !== undefined) return row.confirmation.code;
  // The code for one Redis also follows an address that moves to a replica.
  const design = row?.strategy === 'failover' ? 'single' : withCode(row ? [row] : [])?.strategy;
  return design === undefined ? noFigure : commandLine(`init lock.ts --like ${design}`);
}

/** Says where to take fencing tokens from, and under which conditions they protect shared data. */
function sharedDataAdvice(fenced: readonly ScorecardRow[], simplest: ScorecardRow | undefined): readonly string[] {
  const names = fenced.length > 0 ? fenced.map(({ strategy }) => strategy) : ['postgres-lease', 'etcd'];
  const texts = [`${fencingAdvice} Take the tokens from ${inWords(names, 'or')}.`];
  if (fenced.length === 0 || [...fenced, simplest].some((row) => row?.backend === 'postgres'))
    texts.push(`On PostgreSQL, ${postgresCondition}.`);
  if (fenced.length === 0) texts.push(`To test them: ${commandLine(`scorecard --strategy ${names.join(',')}`)}`);
  return texts;
}

/** Returns one row for each need. */
export function recommendationOf(rows: readonly ScorecardRow[]): Table {
  const { simplest, fenced } = choose(rows);
  const shown = fenced.filter(({ underLoad }) => underLoad?.carries !== false);
  const candidates = (shown.length > 0 ? shown : fenced).slice(0, mostNamed);
  const safest = withCode(candidates) ?? candidates.at(0);
  const locks = [simplest, safest].map((row) => row?.strategy ?? 'none of these');
  const commands = [codeOf(simplest), codeOf(safest), commandLine('init lock.ts --like unique-key')];
  return {
    kind: 'table',
    label: 'to protect',
    isWide: true,
    rows: ['a cheap job', 'shared data', 'a payment'].map((label) => ({ label })),
    columns: [
      { title: 'use', cells: [...locks, 'a unique key'].map((text) => ({ text })) },
      { title: 'code', cells: commands.map((text) => ({ text })) },
    ],
    remarks: ['A cheap job may run twice.', ...sharedDataAdvice(candidates, simplest)],
  };
}

/** Returns the reasons and the alternatives, for the full report. */
export function adviceOf(rows: readonly ScorecardRow[]): readonly string[] {
  const { simplest, available, fenced } = choose(rows);
  const listed = (some: readonly ScorecardRow[]): string => inWords(some.slice(0, mostNamed).map(named), 'or');
  const texts: string[] = [];
  if (simplest)
    texts.push(
      `Against duplicate work, use ${named(simplest)}. No other lock is clearly faster.`,
      ...librariesFor(simplest),
    );
  if (simplest && available.length > 0 && !available.includes(simplest))
    texts.push(`If the lock must outlast a dead server, use ${listed(available)}.`);
  if (fenced.length > 0) texts.push(`For shared data, use ${listed(fenced)}.`);
  return [
    ...texts,
    'A key in your database cannot undo a charge at a payment provider. Send the provider an idempotency key, such as the id of the payment, so that a retry after a crash charges once.',
    'Neither key puts different payments of one account in order. Protect a balance with a row lock (SELECT ... FOR UPDATE) or a conditional update (UPDATE ... WHERE balance >= amount).',
  ];
}

function faultlessTexts({
  strategy,
  breaksWithoutFault,
}: {
  strategy: string;
  breaksWithoutFault?: string | undefined;
}): readonly string[] {
  if (breaksWithoutFault === undefined) return [];
  return [
    `${strategy} breaks without any fault, so the table leaves it out. To see it, you may need several runs: ${breaksWithoutFault}`,
  ];
}

/** Returns a sentence for each bug in a user's lock. Locks with bugs are left out of the scorecard's table. */
export function brokenTexts(rows: readonly ScorecardRow[]): readonly string[] {
  const mistakes = rows.flatMap(({ strategy, lockTest }) =>
    mistakesOf(lockTest).map((one) => withFullStop(`${strategy}: ${mistakeText(one)}`)),
  );
  const [first] = rows.filter(({ lockTest }) => mistakesOf(lockTest).length > 0);
  const faultless = rows.filter(({ lockTest }) => lockTest !== undefined).flatMap(faultlessTexts);
  if (first === undefined) return faultless;
  const leftOut = 'A lock with a mistake gets no further tests, so the table leaves it out.';
  return [...mistakes, ...faultless, leftOut, ...codeHint(first.backend, first.topology)];
}

/** Returns a sentence for each lock that the last step has rejected. */
export function rejectedTexts(rows: readonly ScorecardRow[]): readonly string[] {
  return rows.flatMap(({ strategy, confirmation }) =>
    confirmation?.carries === false
      ? `${strategy} is not recommended, because ${confirmation.why} in a real run with your load: ${confirmation.command}`
      : [],
  );
}

/** @param tuned The lock whose real run the report tells together with its settings. */
export function notesOf(rows: readonly ScorecardRow[], tuned: string | undefined): readonly string[] {
  return rows.flatMap(({ strategy, missing, breaksWithoutFault, confirmation, lockTest }) => [
    ...(confirmation?.carries === null && strategy !== tuned
      ? [`No real run has confirmed that ${strategy} sustains your load, because ${confirmation.why}.`]
      : []),
    ...(missing === undefined ? [] : [`${strategy} was not tested: ${missing}`]),
    ...(lockTest === undefined ? faultlessTexts({ strategy, breaksWithoutFault }) : []),
  ]);
}
