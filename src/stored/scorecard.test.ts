import { expect, it } from 'vitest';
import { omit } from '../base/omit.js';
import { recordOf } from '../reports/screens/screens.testing.js';
import type { Scorecard } from '../scorecard/scorecard.js';
import { currentScorecard } from './scorecard.js';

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
