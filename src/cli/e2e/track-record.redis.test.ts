// @module-tag long
/** Runs the commands of docs/known-locks.md. The check that the document names must detect each known error. */
import { afterAll, describe, expect } from 'vitest';
import { eachCase, long } from '../../base/cases.testing.js';
import type { Result } from '../../contract/index.js';
import type { ConformDocument } from '../../verify/conform/results.js';
import { failedIn } from '../../faults/testing.js';
import { removeTempFolders, trackRecord } from '../testing.js';
import { benchUntilHit } from '../../faults/missed.testing.js';

afterAll(removeTempFolders);

function failedChecks(document: Result | ConformDocument): readonly string[] {
  if ('runs' in document) return document.runs.flatMap(failedIn);
  return document.results.flatMap(({ cases }) => cases.filter(({ fails }) => fails).map((one) => one.case));
}

/** Without these options, the run would last longer, but show the same: a run ends when no client waits any more. */
const short = ['--warmup', '0', '--wait', '500ms'];

const checkOf = (section: string): string => /Detected\s+by\s+`(.+?)`/.exec(section)![1];
/** The tests of the faults and the mutants make each of these checks fail in CI. */
const errors = trackRecord().map((one) => (checkOf(one[1]) === 'fencing-order' ? one : long(one)));

describe('the track record', () => {
  eachCase(errors, '%s', async (_, section) => {
    const [, check, command] = /Detected\s+by\s+`(.+?)`[^]*```sh\nlockbench (.+)/.exec(section) ?? [];
    const words = [...command.split(' '), ...(command.startsWith('conform') ? [] : short)];
    const { out, err } = await benchUntilHit([...words, '--format', 'json', '--quiet']);
    expect(out, err).not.toBe('');
    expect(failedChecks(JSON.parse(out) as Result | ConformDocument)).toContain(check);
  });
});
