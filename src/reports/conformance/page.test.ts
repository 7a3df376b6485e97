import { describe, expect, it } from 'vitest';
import markdown from '../markdown.js';
import { outcomesOf, printed } from '../shared/testing.js';
import table from '../table.js';
import { conformancePage } from './page.js';
import { document, nasty } from './testing.js';

const page = conformancePage(document);

describe('the page of conformance', () => {
  it('has a suite for each strategy, client and topology, and a case for each behaviour', () => {
    const [first, second] = page.suites;
    expect(first.name).toBe('redlock@quorum=all on ioredis, 5 masters');
    expect(second.name).toBe('redlock@quorum=all on node-redis, 5 masters');
    expect([first.durationMs, second.durationMs]).toEqual([7500, 1500]);
    expect(first.summary).toBe('1 passed, 1 failed, 1 not promised, 1 skipped, 1 not tested because of an error');
    expect(outcomesOf(first)).toEqual({
      kept: 'passed',
      broken: 'failure',
      'not-promised': 'skipped',
      'not-here': 'skipped',
      'not-tried': 'error',
    });
    expect(first.cases.map(({ message }) => message)).toEqual([
      '',
      nasty,
      'this lock does not promise this behaviour (ownerRelease), and fails the test: gone',
      'it uses no server',
      'the server did not start',
    ]);
    expect(first.cases[1].evidence).toEqual(['It behaves.', 'this test is based on ours']);
  });

  it('has a row for each lock and behaviour', () => {
    expect(page.csvTable.rows).toHaveLength(6);
    const lockUnderTest = 'redlock@quorum=all on ioredis, 5 masters';
    expect(page.csvTable.rows[0]).toEqual([lockUnderTest, 'kept', 'It behaves.', 'pass', false, '', '', 1500]);
  });

  it('begins with failed behaviours in a terminal, and explains everything that did not pass', () => {
    const text = printed(table, page, 80);
    expect(text).toMatch(
      /^redlock@quorum=all on ioredis, 5 masters failed 1 test: broken\.\nIn this test,\s+two\s+<were> "inside"/,
    );
    expect(text).toContain('1 passed, 1 failed, 1 not promised, 1 skipped, 1 not tested');
    expect(text).toMatch(/FAIL +broken\n +It behaves\.\n +two <were> "inside"/);
    expect(text).toMatch(/does not promise this behaviour \(ownerRelease\),\s+and\s+fails the test: gone/);
    expect(text).toContain('it uses no server: not-here');
    expect(text).not.toContain('kept');
  });

  it('is a table with footnotes in Markdown', () => {
    const text = printed(markdown, page);
    expect(text).toContain('Repeat it with: `npx lockbench conform --x`');
    expect(text).toContain('Versions: node 20.1.2.');
    expect(text).toContain('| `broken`<br>It behaves. | **FAIL**[^1] |');
    expect(text).toContain('[^1]: two \\<were\\> "inside"');
    expect(text).toContain('| `kept`<br>It behaves. | pass | pass |');
  });

  it('lists only the failed tests if there are many locks', () => {
    const [first, second] = document.results;
    const many = conformancePage({ ...document, results: [first, second, second, second, second] });
    const text = printed(markdown, many);
    expect(text).toContain('**1 of 5 locks failed at least one test.**');
    expect(text).toMatch(/\| `redlock@quorum=all on ioredis, 5 masters` +\| 1 \| 1 \| 1 \| 1 \| 1 \|/);
    expect(text).toContain('- `broken`: It behaves. In this test: two');
    expect(text).not.toContain('not-promised');
  });
});
