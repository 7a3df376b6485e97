// @module-tag long
/** Runs the test cases of docs/known-locks.md. Each must show the known error. */
import { describe, expect } from 'vitest';
import { eachCase, long } from '../../base/cases.testing.js';
import { simulateLock } from '../../api/simulate.js';
import { trackRecord } from '../testing.js';

/** The bug in a test case that stands for each check of real runs. */
const bugs: Readonly<Record<string, RegExp>> = {
  'lost-updates': /late-write/,
  'fencing-order': /fence-not-growing/,
  'mutual-exclusion': /overlap/,
  'validity-honoured': /overlap/,
  'second-release-does-not-affect-others': /overlap/,
  'granted-in-time': /granted-late|overlap/,
  'does-not-grant-after-late-answers': /granted-late|overlap/,
  'recovers-when-nobody-gets-a-quorum': /blocks-itself/,
  'refuses-if-half-the-servers-refuse': /never-granted/,
};

/** No other simulation in CI has a lock that is granted too late. */
const errors = trackRecord().map((one) => (one[1].includes('`granted-in-time`') ? one : long(one)));

describe('the track record in virtual time', () => {
  eachCase(errors, '%s', async (_, section) => {
    const [, check, lock, option, value] = /Detected\s+by\s+`(.+?)`[^]*`lockbench simulate (\S+) --(\S+) (\S+)`/.exec(
      section,
    )!;
    const { found, findings, message } = await simulateLock(lock!, {
      [option!]: option === 'nodes' ? Number(value) : value,
    });
    // An error in code that both takes and releases the lock gives a finding for each of the two commands.
    const names = [found?.mistake, ...findings.flatMap(({ name, isMistake }) => (isMistake ? name : []))];
    expect(names.join(' '), message).toMatch(bugs[check!]!);
  });
});
