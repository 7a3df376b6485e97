import { it } from 'vitest';
import type { Scorecard } from '../../scorecard/scorecard.js';
import { currentScorecard } from '../../stored/scorecard.js';
import { scorecardPage } from '../scorecard/page.js';
import { expectScreen, recordOf } from './screens.testing.js';

it.each(['scorecard-designs', 'scorecard-own-lock', 'scorecard-bug', 'scorecard-backends', 'scorecard-load'])(
  '%s',
  async (name) => {
    const card = recordOf<Required<Scorecard>>(name);
    await expectScreen(name, scorecardPage(currentScorecard(card), card.exitCode, ''));
  },
);
