import { expect, it } from 'vitest';
import { noCancel } from '../../base/cancel.js';
import { acquireWithRetry, type Try } from '../../base/retry.js';
import type { ErrorTable, StrategyEnv, NodeFailure } from '../../contract/index.js';
import { FailureCounts } from '../../backends/shared/failure-counts.js';
import { serverFailure } from '../../backends/shared/failures.js';
import { errorTableOf } from '../run/error-table.js';
import { ErrorLog } from './error-log.js';
import { rememberPassword } from '../../base/passwords.js';

const rowsOf = ({ kinds }: ErrorTable): string[] =>
  kinds.map(({ count, during, source, message }) => `${count} ${during} ${source}: ${message}`);
const single = { kind: 'single', nodes: 1, replicas: 0 } as const;

function thrownAt(line: number, message: string): Error {
  return Object.assign(new Error(message), { stack: `Error: ${message}\n    at acquire (/app/lock.ts:${line}:3)` });
}

it('groups errors by operation, line and message, without keys and passwords', () => {
  const log = new ErrorLog('run.(1):');
  for (const key of [1, 2, 3]) log.thrown('acquire', thrownAt(21, `no lock run.(1):${key}, password=secret${key}`));
  log.thrown('acquire', thrownAt(30, 'no lock run.(1):4, password=x'));
  log.thrown('release', { code: 7 });
  expect(log.table().kinds).toEqual([
    { count: 3, source: 'thrown', during: 'acquire', message: 'Error: no lock KEY, password=***', place: 'lock.ts:21' },
    expect.objectContaining({ count: 1, place: 'lock.ts:30' }),
    { count: 1, source: 'thrown', during: 'release', message: '{ code: 7 }' },
  ]);
});

it('keeps 50 kinds, and counts the rest', () => {
  const log = new ErrorLog('');
  for (let kind = 1; kind <= 60; kind += 1) log.thrown('acquire', 'x '.repeat(kind));
  log.thrown('acquire', 'x');
  const { kinds, otherCount } = errorTableOf([log.table(), log.table()], single);
  expect([kinds.length, kinds[0].count, otherCount]).toEqual([50, 4, 20]);
});

it('has the errors of attempts that were retried', async () => {
  const log = new ErrorLog('');
  const env = {
    nowMs: () => 0,
    sleep: () => Promise.resolve(),
    retry: { delayMs: (tries: number) => (tries < 3 ? 1 : null) },
    onFailure: (during, failure) => log.failed(during, failure),
  } satisfies Partial<StrategyEnv> as unknown as StrategyEnv;
  const attempt: Try = { kind: 'unknown', failure: { ...serverFailure('ERR', true), cause: new Error('busy') } };
  await acquireWithRetry(env, { ttlMs: 1, waitMs: 9, cancel: noCancel }, () => Promise.resolve(attempt));
  // The client records the last attempt itself, because that is the result of the acquire.
  expect(rowsOf(log.table())).toEqual(['2 acquire thrown: Error: busy']);
});

it('shows an error reply once, with its operation if one failed with it', () => {
  const [log, counts] = [new ErrorLog(''), new FailureCounts()];
  for (const message of ['NOPERM no key 1', 'NOPERM no key 2', 'NOPERM no key 3', 'NOPERM no channel'])
    counts.add(serverFailure(message, false));
  for (const key of [1, 2]) log.thrown('acquire', `ReplyError: NOPERM no key ${key}`);
  log.thrown('release', 'NOPERM no channel');
  const table = log.table(counts.list(0));
  expect(rowsOf(errorTableOf([table], single))).toEqual([
    '2 acquire thrown: ReplyError: NOPERM no key N',
    '1 release thrown: NOPERM no channel',
    '1 null reply: NOPERM no key 1',
  ]);
  expect(errorTableOf([table], { ...single, kind: 'quorum' }).kinds).toHaveLength(4);
});

it('counts the lines on stderr apart from the errors, without stack traces', () => {
  const log = new ErrorLog('');
  for (const job of [1, 2]) log.logged(`Error: job ${job} failed {\n    at run (a.js:1:1)\n}\n`);
  expect([rowsOf(log.logLines()), log.table().kinds]).toEqual([['2 null thrown: Error: job N failed {'], []]);
});

it('names all servers of one kind of error', () => {
  const failures = [2, 0].map((node) => ({ node, code: 'TIMEOUT', count: 1 }) as const);
  expect(new ErrorLog('').table(failures).kinds).toMatchObject([{ count: 2, servers: [0, 2] }]);
});

it('keeps "too few servers" alongside another error, unless a failed command explains it', () => {
  const log = new ErrorLog('');
  log.failed('acquire', { code: 'unreachable', message: 'too few servers' });
  log.thrown('release', 'other');
  const codesWith = (...failures: NodeFailure[]) =>
    errorTableOf([log.table(failures)], single).kinds.map(({ code }) => code);
  expect(codesWith()).toContain('unreachable');
  expect(codesWith({ node: 0, code: 'DOWN', count: 1 })).not.toContain('unreachable');
});

it('masks a password before it cuts a long message', () => {
  rememberPassword('Kw8-cut-in-the-middle');
  const log = new ErrorLog('');
  log.thrown('acquire', `${'. '.repeat(147)}Kw8-cut-in-the-middle`);
  expect(log.table().kinds[0].message).toMatch(/\. \*\*\*$/);
});

it('groups errors that differ in a quoted value, and stores that value nowhere', () => {
  const [log, counts] = [new ErrorLog(''), new FailureCounts()];
  for (const name of ['ann', 'bob']) {
    log.thrown('acquire', `held by "${name}"`);
    counts.add(serverFailure(`ERR bad input: "${name}"`, false));
  }
  expect(counts.list(0).map(({ message }) => message)).not.toContainEqual(expect.stringMatching(/ann|bob/));
  expect(rowsOf(log.table(counts.list(0)))).toEqual([
    '2 acquire thrown: held by "?"',
    '2 null reply: ERR bad input: "?"',
  ]);
});
