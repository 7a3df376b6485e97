import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { makeTempFolder } from '../cli/testing.js';
import { omit } from '../base/omit.js';
import { recordOf } from '../reports/screens/screens.testing.js';
import type { Scorecard } from '../scorecard/scorecard.js';
import { currentScorecard, readFinishedTests } from './scorecard.js';

it('the tuning of a scorecard gets null for the values that it did not measure', () => {
  const card = recordOf<Scorecard>('scorecard-load');
  const figures = omit(card.tuning!.delays[0], 'meanWaitUs', 'lateShare');
  const stored = { ...card, tuning: { ...card.tuning, delays: [figures], afterCrash: figures } };
  const unmeasured = { ...figures, meanWaitUs: null, lateShare: null };
  expect(currentScorecard(stored as unknown as Scorecard).tuning).toMatchObject({
    delays: [unmeasured],
    afterCrash: unmeasured,
  });
});

it('a resumed scorecard gets the current wording of a finished test', () => {
  const file = join(makeTempFolder(), 'scorecard-full.json');
  const cell = { outcome: 'no lock', why: '', symptom: 'an old process did not get even a free lock' };
  writeFileSync(file, JSON.stringify({ cell }));
  expect(readFinishedTests(file).find<typeof cell>('cell')?.symptom).toContain('could not acquire an unused key');
});

it('the result of a load test gets the current wording of its reason', () => {
  const card = recordOf<Scorecard>('scorecard-load');
  const underLoad = { ...card.rows[0].underLoad!, why: 'jobs of this length need a longer run in real time' };
  const { rows } = currentScorecard({ ...card, rows: [{ ...card.rows[0], underLoad }] });
  expect(rows[0].underLoad?.why).toBe('jobs of this length need a longer benchmark');
});
