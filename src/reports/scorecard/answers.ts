/** Recommends a solution for each of three needs: avoiding duplicate work, protecting shared data, and payments. */
import { commandLine, withFullStop } from '../../base/command-line.js';
import {
  cellOf,
  choose,
  mostNamed,
  withCode,
  needsSynchronousReplicas,
  untestedOf,
  type Choice,
} from '../../scorecard/choice.js';
import { mistakesOf, type ScorecardRow } from '../../scorecard/row.js';
import { situations } from '../../scorecard/tests.js';
import { codeHint, lockNotes, mistakeText } from '../shared/lock-findings.js';
import type { Question } from '../shared/page.js';
import { inWords } from '../shared/text.js';
import { faultOfCase, libraries } from './libraries.js';
import { backends } from '../../backends/registry.js';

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
    `${aboutLock(row)}${needsSynchronousReplicas(row) ? ', if its replicas are synchronous' : ''}`,
    ...(untested.length === 0 ? [] : [`not tested: ${inWords(untested)}`]),
  ];
  return `${row.strategy} (${parts.join('; ')})`;
}

function codeFor(rows: readonly ScorecardRow[], title = 'Code for your app'): readonly string[] {
  const row = withCode(rows);
  if (row === undefined) return [];
  return [`${title}: ${row.confirmation?.code ?? commandLine(`init lock.ts --like ${row.strategy}`)}`];
}

function librariesFor({ strategy, backend, topology }: ScorecardRow): readonly string[] {
  const fitting = libraries.filter((one) => backend === 'redis' && one.topology === topology);
  const texts = fitting.map(({ name, fails }) => `${name} (${inWords(fails.map((one) => faultOfCase[one]))})`);
  return texts.length === 0 ? [] : [`Libraries like ${strategy}: ${texts.join(', ')}.`];
}

/** Tells users whether they can keep their own lock, and suggests further server topologies to test. */
function keepText(row: ScorecardRow, recommended: ScorecardRow): string {
  const { strategy, backend, topology, servers } = row;
  if (servers > 1 && cellOf(row, situations[0]!)?.outcome === 'no lock')
    return `When one of ${servers} servers dies, no client gets the lock ${strategy}. Check that it uses the others, and that it finds a new primary.`;
  const others = ['sentinel', 'redis-cluster'].filter((kind) => kind !== topology).map((kind) => `--topology ${kind}`);
  const more =
    backend === 'redis' ? ` If yours have replicas or are a cluster, also test it with ${inWords(others, 'or')}.` : '';
  return `${strategy} did as well as ${recommended.strategy} in these tests, so you can keep it on such servers.${more}`;
}

/** Says why a lock whose row has the word BROKEN is good enough against duplicate work. Empty if it has none. */
export function whyAcceptable(row: ScorecardRow): string {
  const titles = situations.flatMap((one) => (cellOf(row, one)?.outcome === 'BROKEN' ? `"${one.title}"` : []));
  return titles.length === 0
    ? ''
    : ` It is BROKEN by ${inWords(titles)}. A job can then run twice, which is acceptable only if that just wastes work.`;
}

function duplicateWork({ simplest, fast, available }: Choice): Question {
  const question = 'If the lock only prevents duplicate work';
  if (simplest === undefined)
    return { question, answer: 'none of these', lines: [`${question}, none of these locks can be recommended.`] };
  const others = available.includes(simplest) ? [] : available.slice(0, 2);
  return {
    question,
    answer: simplest.strategy,
    lines: [
      `${question}, use ${named(simplest)}, because none of the others is clearly faster.${simplest.underLoad?.carries === true ? '' : whyAcceptable(simplest)}` +
        (others.length === 0
          ? ''
          : ` If clients must still get the lock when a server dies, use ${inWords(others.map(named), 'or')}.`),
      ...fast.flatMap((row) => (row.lockTest === undefined || row === simplest ? [] : keepText(row, simplest))),
      ...codeFor([simplest]),
      ...codeFor(others, 'Code that outlasts a dead server'),
      ...librariesFor(simplest),
    ],
  };
}

function sharedData({ fenced }: Choice): Question {
  const question = 'If two clients must never change the same data';
  const start = `${question}, use`;
  const best = fenced.slice(0, mostNamed);
  if (best.length === 0)
    return {
      question,
      answer: 'none of these',
      lines: [
        `${start} none of these locks, because each one failed a test, has no fencing tokens, or was not tested with a late write.`,
      ],
    };
  return {
    question,
    answer: inWords(
      best.map(({ strategy }) => strategy),
      'or',
    ),
    lines: [
      `${start} ${inWords(best.map(named), 'or')}. The storage must reject old fencing tokens, because no lock is enough by itself.`,
      ...codeFor(best),
    ],
  };
}

function payments(): Question {
  const question = 'If work must never be done twice, such as a payment';
  return {
    question,
    answer: 'a unique key',
    lines: [
      `${question}, let the storage refuse the second one with a unique key. Then even a broken lock does no harm: ${commandLine('--strategy none --workload payments --fencing unique')}`,
      'A key in your database cannot undo a charge at a payment provider. Send the provider an idempotency key, such as the id of the payment, so that a retry after a crash charges once.',
      'Neither key puts different payments of one account in order. Protect a balance with a row lock (SELECT ... FOR UPDATE) or a conditional update (UPDATE ... WHERE balance >= amount).',
      `Code for your app: ${commandLine('init lock.ts --like unique-key')}`,
    ],
  };
}

export function questionsOf(rows: readonly ScorecardRow[]): readonly Question[] {
  const choice = choose(rows);
  return [duplicateWork(choice), sharedData(choice), payments()];
}

/** Returns a sentence for each bug in a user's lock. Locks with bugs are left out of the scorecard's table. */
export function brokenTexts(rows: readonly ScorecardRow[]): readonly string[] {
  const mistakes = rows.flatMap(({ strategy, lockTest }) =>
    mistakesOf(lockTest).map((one) => withFullStop(`${strategy}: ${mistakeText(one)}`)),
  );
  const [first] = rows.filter(({ lockTest }) => mistakesOf(lockTest).length > 0);
  return [...mistakes, ...(first === undefined ? [] : codeHint(first.backend, first.topology))];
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
  return rows.flatMap(({ strategy, missing, lockTest, hasMistake, breaksWithoutFault, confirmation }) => [
    ...(confirmation?.carries === null && strategy !== tuned
      ? [`No real run has confirmed that ${strategy} sustains your load, because ${confirmation.why}.`]
      : []),
    ...(missing === undefined ? [] : [`${strategy} was not tested: ${missing}`]),
    ...(breaksWithoutFault === undefined
      ? []
      : [
          `${strategy} breaks without any fault, so the table leaves it out. To see it, you may need several runs: ${breaksWithoutFault}`,
        ]),
    ...(lockTest === undefined || hasMistake ? [] : lockNotes(strategy, lockTest)),
  ]);
}

/** Returns a note if an outage was measured with the Sentinel client of lockbench. */
export function sentinelNote(rows: readonly ScorecardRow[]): readonly string[] {
  const row = rows.find(({ strategy, lockTest }) => lockTest === undefined && /^failover-sentinel(@|$)/.test(strategy));
  if (row === undefined) return [];
  return [
    `The outage of ${row.strategy} is the best case, because its client asks the sentinels ten times a second. Test your own client with --fault failover.`,
  ];
}
