/** The test locks that need real time: those on PostgreSQL, and programs. `npm run bench:real-time` runs whole searches. */
import { spawnSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { afterAll, it, type TestContext } from 'vitest';
import { runsPostgres } from '../../backends/postgres/postgres.testing.js';
import type { Simulation } from '../../contract/index.js';
import { locksFolder, realTimeLocks } from './locks.testing.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

const room = makeTempFolder();
cpSync(locksFolder, room, { recursive: true });
const runsPhp = spawnSync('php', ['-r', 'new Redis();']).status === 0;

const oneJob = 'ttl=1000,p1@0+400,p2@rival,p3@rival';
const longJob = 'ttl=1000,p1@0+1250,p2@rival,p3@rival';
const deadHolder = 'ttl=1000,p2@0+50:dies,p1@100+200';
const lateDel = `${oneJob},late-command@p1.4+850`;
const slowRead = 'ttl=1000,p1@0+900,p2@200+900,slow-answer@p1.2+500';
/** By the last word of the lock. A correct lock gets a test case that breaks its twin. */
const testCases: Readonly<Record<string, string>> = {
  'outside-transaction.mjs': oneJob,
  'outside-transaction-repaired.mjs': oneJob,
  'failed-unlock-stays-in-pool.mjs': `${oneJob},error@p1.3`,
  'failed-unlock-stays-in-pool-repaired.mjs': `${oneJob},error@p1.3`,
  'row-never-expires.mjs': deadHolder,
  'row-for-30s.mjs': deadHolder,
  'advisory-on-pool.mjs': 'ttl=1000,p1@0+800,p1@300+200',
  'advisory.mjs': 'ttl=1000,p1@0+800,p1@300+200',
  'unlock-on-pool.mjs': 'ttl=1000,p1@0+200:lock2,p1@80+800,p2@rival,slow-answer@p1.1+300',
  'row-without-owner.mjs': longJob,
  'select-then-update.mjs': slowRead,
  'select-then-update-repaired.mjs': slowRead,
  setnx: `${oneJob},crash-holder@p1.1`,
  nottl: deadHolder,
  getdel: lateDel,
  del: longJob,
  correct: longJob,
  'no-ttl-but-tidy.php': deadHolder,
  'slow-start.sh': oneJob,
};

async function expectFinding(
  [lock, expected, ...options]: (typeof realTimeLocks)[number],
  { skip, expect }: TestContext,
): Promise<void> {
  skip(lock.startsWith('postgres') && !runsPostgres, 'PostgreSQL is missing');
  skip(/^exec:(php|sh)/.test(lock) && !runsPhp, 'PHP or its Redis extension is missing');
  const testCase = testCases[lock.split(/[ /]/).at(-1)!];
  // Only real contention finds the bug of a lock without a test case.
  const search = testCase === undefined ? ['--stories', '1'] : ['--story', testCase];
  const words = [lock.startsWith('exec:') ? lock : `./${lock}`, ...options, '--real-time', ...search];
  const { code, out, err } = await bench(['simulate', ...words, '--format', 'json'], { room }).ended;
  const { findings = [] } = JSON.parse(out || '{}') as Partial<Simulation>;
  const bugs = findings.filter(({ isMistake }) => isMistake).map(({ name }) => name);
  expect([code, bugs], err).toEqual(expected === null ? [0, []] : [5, [expected]]);
  // A test case that passes in real time proves no condition.
  for (const { explanation } of findings) expect(explanation?.trigger ?? '').not.toContain('. No fault was injected');
  if (testCase === slowRead && expected !== null)
    expect(findings[0].text).toMatch(/Both read before either wrote: SELECT .*\.mjs:\d+\), then UPDATE .*\.mjs:\d+\)/);
}

const usual = realTimeLocks.filter(([, expected], at) => realTimeLocks.findIndex((one) => one[1] === expected) === at);
const further = realTimeLocks.filter((lock) => !usual.includes(lock));

// These test cases mostly wait.
it.concurrent.for(usual)('%s gets the finding %s', expectFinding);
it.concurrent.for(further)('%s gets the finding %s', { tags: ['long'] }, expectFinding);
