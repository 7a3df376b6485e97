/** The apps in `test-data/calls/edges/`: work in the background, clocks, and outcomes that are easy to misreport. */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runsPostgres } from '../../backends/postgres/postgres.testing.js';
import { appsFolder, installPackages } from './apps.testing.js';
import { searchCalls } from './calls.testing.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

type Case = readonly [app: string, variables: string, options: string, exitCode: number, text: string | RegExp];

/** Matches a status line without skipped parts or remarks, each of which follows a full stop. */
const keptUpload = 'tried to delete or overwrite uploads/a (';
const cleanPass = /PASS \S+ no bugs found[^.]* This does not prove/;
const released = 'The first process released the lock at job-alone.calls.mjs:23 before the second one fired';
const withoutCause = /^(?!.*released the lock).*twice with two/;
const deposits = '--story deposit:1,deposit:1';
/** This app deletes files in its working folder, so it needs the whole program. */
const deleting: readonly Case[] = [
  ['cleanup', 'AS=cron', '--stories 1', 0, keptUpload],
  ['cleanup', 'AS=queue', deposits, 0, keptUpload],
];
const usual: readonly Case[] = [
  ['bull', 'V=bad-plain BULLMQ=bullmq-6', `${deposits},switch@A.2`, 5, 'balance = 10'],
  ['bull', 'V=ok-unfit', deposits, 6, 'cannot run the workers of this BullMQ'],
  ['bull', 'V=ok-paused', deposits, 6, 'its worker never got it'],
  ['fan-out', '', '--story order:1,order:1,switch@A.4', 5, 'balance = 60'],
  ['job-alone', 'LOCK=expired JOB_MS=3000', '--story tick@1', 5, released],
  ['job-alone', 'AS=job', '', 0, /released the lock.*only a warning.*delete leases → 1 row \(releases\)/],
  ['job-alone', 'JOB_MS=5000 LEASE=1s', '--story tick@1', 0, withoutCause],
  ['job-alone', 'LOCK=none', '', 0, withoutCause],
  ['job-alone', 'LOCK=kept', '', 0, /PASS \S+ no bugs found This does not prove/],
  ['jobs-race', '', '', 5, /two concurrent ticks .*balance = 10/],
  ['cron-beside-call', '', '--stories 16', 5, 'before@'],
  ['interval-catch', '', '--story order:1,order:1,tick@1,switch@A.2', 5, '"send the mail" 3 times'],
  ['cron', 'V=bad-croner', deposits, 0, 'Skipped: a timer of croner at cron.calls.mjs:16.'],
  ['slow-reclaim', '', '--story enqueue:1,enqueue:1,tick@1,arrive@2099999', 5, 'runs for 35.0m'],
  ['check-then-queue', '', '--env REDIS_URL --story refund:1,refund:1,switch@A.1', 0, 'cause "refund 1" twice'],
  ['lock-left', '', '--env REDIS_URL --story pay:1,pay:1', 0, 'leave the lock lock:1 held for 3600 s'],
  ['big-numeric', '', `${deposits},switch@A.1`, 5, '1000.0000000000000002'],
  ['crash-as-deadlock', '', '--story claim:1,claim:1,switch@A.1', 5, 'unhandled error: duplicate key'],
  ['same-words', '', '--story bid:1,bid:1,switch@A.1', 5, '(price 101)'],
];
const further: readonly Case[] = [
  ['cleanup', 'AS=interval', '', 0, keptUpload],
  ['cleanup', 'AS=loop', '', 0, keptUpload],
  ['cleanup', 'AS=named', '', 0, keptUpload],
  ['cleanup', 'AS=awaited', deposits, 0, keptUpload],
  ['bull', 'V=ok-wait BULLMQ=bullmq-6', '', 0, 'a job of deposits bursts'],
  ['bull', 'V=ok-elsewhere', '', 0, 'Skipped: the work that deposit leaves in bull:deposits:wait.'],
  ['bull', 'V=ok-sandbox', deposits, 0, 'about to start the program node'],
  ['bull', 'V=bad-flow', '', 5, 'balance'],
  ['cron', 'V=bad-cron', '', 5, 'twice with two'],
  ['cron', 'V=ok-void', '', 0, cleanPass],
  ['slow-reclaim', 'REPAIRED=1', '--stories 12', 0, 'the job round bursts'],
  ['lease-after-slow-start', '', '--stories 20', 0, 'no bugs found'],
  ['stamp', 'V=check', '', 0, 'no bugs found'],
];

const envOf = (variables: string): Record<string, string> =>
  Object.fromEntries(new URLSearchParams(variables.replaceAll(' ', '&')));

async function expectEnd(
  words: readonly string[],
  variables: string,
  exitCode: number,
  text: string | RegExp,
): Promise<void> {
  const room = makeTempFolder();
  mkdirSync(join(room, 'uploads'));
  writeFileSync(join(room, 'uploads/a'), '');
  const { code, out, err } = await bench(words, { room, env: envOf(variables) }).ended;
  expect(`exit ${code}: ${out}${err}`.replace(/\s+/g, ' ')).toMatch(text);
  expect(code, out + err).toBe(exitCode);
  expect(readdirSync(join(room, 'uploads'))).toEqual(['a']);
}

const fileOf = (app: string): string => join(appsFolder, 'edges', `${app}.calls.mjs`);
const search = (...[app, variables, options, exitCode, text]: Case): Promise<void> =>
  expectEnd(['simulate', fileOf(app), ...(options.match(/\S+/g) ?? [])], variables, exitCode, text);
const load = (as: string): Promise<void> =>
  expectEnd(
    ['--strategy', fileOf('cleanup'), ...'--workers 1 --warmup 0 --duration 1s'.split(' ')],
    `AS=${as}`,
    0,
    keptUpload,
  );

describe.skipIf(!runsPostgres)('the edges of the search', () => {
  beforeAll(installPackages, 300_000);

  it.each(usual)('%s %s', { tags: ['long'] }, async (app, variables, options, exitCode, sentence) => {
    const { code, text } = await searchCalls(fileOf(app), options, envOf(variables));
    expect(code, text).toBe(exitCode);
    expect(text).toMatch(sentence);
  });
  it('explains a cron job that runs in each process', () => search('job-alone', '', '--story tick@1', 5, released));
  it('a load test names the statement with the most time', () =>
    expectEnd(
      ['--strategy', fileOf('slow-statement'), ...'--workers 1 --warmup 0 --duration 500ms'.split(' ')],
      '',
      0,
      /^(?!.*private-).* where [\d.]+ % \S+ \S+ select pg_sleep\(\?\), \? slow-statement\.calls\.mjs:11 /,
    ));
  it.each(deleting)('%s %s', search);
  it.each(further)('%s %s', { tags: ['long'] }, search);
  it('a load test keeps a timer from the files', () => load('interval'));
  it.each(['queue', 'loop'])('a load test keeps a %s from the files', { tags: ['long'] }, load);

  it.each([
    ['simulate', '--stories', '3'],
    ['--strategy', '--keys=1', '--duration=300ms', '--warmup=0', '--workers=1'],
  ])('%s keeps the app of a lock file from the files', (command, ...options) => {
    const file = join(makeTempFolder(), 'our.mjs');
    writeFileSync(
      file,
      `import { rm } from 'node:fs/promises';
      setInterval(() => rm('uploads/a'), 100);
      export { default } from ${JSON.stringify(join(appsFolder, '../../docs/our-lock.mjs'))};`,
    );
    return expectEnd([command, file, ...options], '', 0, keptUpload);
  });
});
