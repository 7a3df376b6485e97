import { expect, it } from 'vitest';
import type { CallsAgainstDocument } from '../../apps/compare/document.js';
import { currentAgainst } from '../../stored/against.js';
import { currentComparison } from '../../stored/comparison.js';
import { currentResult } from '../../stored/run.js';
import { runPage } from '../benchmark/page.js';
import { againstPage } from '../comparison/against-page.js';
import { callsAgainstPage } from '../../apps/reports/comparison/calls-page.js';
import { comparisonPage } from '../comparison/page.js';
import github from '../github.js';
import html from '../html.js';
import junit from '../junit.js';
import markdown from '../markdown.js';
import type { Reporter } from '../shared/page.js';
import { expectScreen, recordOf } from './screens.testing.js';

it.each(['compare-existing-bug', 'compare-regression', 'compare-new-bug', 'compare-inconclusive'])(
  '%s',
  async (name) => {
    await expectScreen(name, againstPage(currentAgainst(recordOf(name))));
  },
);

it('compare-application', async () => {
  await expectScreen('compare-application', callsAgainstPage(recordOf<CallsAgainstDocument>('compare-application')));
});

it('compare-stored-baseline', async () => {
  await expectScreen('compare-stored-baseline', runPage(currentResult(recordOf('compare-stored-baseline'), '')));
});

it('compare-two-locks', async () => {
  await expectScreen('compare-two-locks', comparisonPage(currentComparison(recordOf('compare-two-locks'))));
});

it.each<Reporter>([markdown, html, junit, github])(
  'the format $name names the line of a regression, without its code',
  (format) => {
    const style = { columns: 80, colour: false, readSource: () => 'secret code\n'.repeat(20) };
    const text = format.render(againstPage(currentAgainst(recordOf('compare-regression'))), style);
    expect(text).toContain('exists-lock.mjs:9');
    expect(text).not.toContain('secret code');
  },
);
