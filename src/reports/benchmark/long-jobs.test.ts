import { describe, expect, it } from 'vitest';
import type { RunResult } from '../../contract/index.js';
import { runPage } from './page.js';
import { fault, result, run, type RunChanges } from './testing.js';
import { exitLineIn } from '../shared/testing.js';

function reportOf(one: RunResult): { readonly answer: string; readonly exitLine: string | undefined } {
  const page = runPage(result([one]));
  return { answer: page.answer.join(' '), exitLine: exitLineIn(page) };
}

const requestsOf = (succeeded: number, gaveUp = 0): RunChanges => ({
  grants: succeeded,
  attempts: succeeded + gaveUp,
  requests: { asked: succeeded + gaveUp, succeeded, gaveUp, failed: 0, open: 0 },
});

describe('jobs that outlast their lease', () => {
  it('are the headline and a warning, as a share of the jobs', () => {
    const { answer, exitLine } = reportOf(run('single', { ...requestsOf(20, 20), cutShortJobs: 18 }));
    expect(answer).toMatch(/^single: 90\.0 % of jobs outlasted their lease.*--holder naive\. single failed 50\.0 %/);
    expect(exitLine).toMatch(/^WARN \(exit 0\): 90\.0 % of jobs outlasted their lease/);
  });

  it.each<[string, RunChanges]>([
    ['one job', { ...requestsOf(20), cutShortJobs: 1 }],
    ['less than 1 %', { ...requestsOf(1000), cutShortJobs: 9 }],
    ['a fault', { ...requestsOf(20), cutShortJobs: 5, faults: [fault()] }],
    ['an assumed lease', { ...requestsOf(20), assumedLeaseStops: 5 }],
  ])('do not warn for %s', (_, changes) => {
    const { answer, exitLine } = reportOf(run('single', changes));
    expect(exitLine).toMatch(/^PASS/);
    expect(answer).not.toContain('outlasted their lease');
  });

  it('suggest expiresAt if lockbench only assumed the lease', () => {
    expect(reportOf(run('ours', { ...requestsOf(20), assumedLeaseStops: 5 })).answer).toMatch(
      /25\.0 % of jobs.*only assumed.*expiresAt/,
    );
  });
});

describe('a load that no lock can serve', () => {
  const load = {
    ...requestsOf(10, 15),
    contenders: 8,
    keys: 1,
    holdMs: 1000,
    thinkMs: 10,
    waitMs: 5000,
    throughputHz: 1,
  };

  it('gets its arithmetic after the share of failures', () => {
    expect(reportOf(run('redlock', load)).answer).toContain(
      'redlock failed 60.0 % of requests. No lock can serve this load: 7 other clients × 1s of work exceed --wait 5s.',
    );
  });

  it('counts the clients of the hottest key', () => {
    const hot = { ...load, contenders: 20, keys: 20, holdMs: 300, waitMs: 2000, throughputHz: 4 };
    expect(reportOf(run('single', { ...hot, keyChoice: 'hot' })).answer).toContain(
      'No lock can serve this load: the hottest key gets 90.5 % of the requests, so 17 other clients × 300ms of work exceed --wait 2s. Use a longer --wait, fewer clients (-c) or a shorter --hold.',
    );
    expect(reportOf(run('single', { ...load, contenders: 392, keys: 49, throughputHz: 49 })).answer).toContain(
      'load: 7 other clients per key × 1s',
    );
  });

  it.each<[string, RunChanges]>([
    ['the think time leaves room', { thinkMs: 2000 }],
    ['the wait is long enough', { waitMs: 7000 }],
    ['two keys share the clients', { keys: 2, throughputHz: 2 }],
    ['no jobs were running', { throughputHz: 0.2 }],
    ['the requests have a rate', { load: { shape: 'rate', targetHz: 2, achievedHz: 2 } }],
  ])('is not claimed if %s', (_, changes) => {
    expect(reportOf(run('redlock', { ...load, ...changes })).answer).not.toContain('No lock can');
  });
});

it('jobs that ran beyond their lease without an overlap are a warning', () => {
  const { answer, exitLine } = reportOf(run('single', { ...requestsOf(20), holder: 'auto', overrunJobs: 20 }));
  expect(answer).toMatch(/^single: 100(\.0)? % of jobs outlasted their lease\. No jobs overlapped in this run/);
  expect(exitLine).toMatch(/^WARN \(exit 0\)/);
});

it.each([
  [[{ hasEnded: true, blockedKeys: 2 }], 'had an outage of 6.00s on 2 of 8 keys'],
  [[{ hasEnded: false, blockedKeys: 2 }], 'did not recover on 2 of 8 keys'],
  [
    [
      { hasEnded: true, blockedKeys: 2 },
      { hasEnded: true, untilMs: 8000 },
    ],
    'had an outage of 7.00s.',
  ],
])('the outages %j are reported as "%s"', (changes, text) => {
  const outages = changes.map((more) => ({ round: 1, fromMs: 1000, untilMs: 7000, ...more }));
  const one = run('single', { keys: 8, faults: [fault({ name: 'crash-holder' })], outages });
  expect(reportOf(one).answer).toContain(text);
  expect(JSON.stringify(runPage(result([one])))).toContain('2 of 8 keys');
});
