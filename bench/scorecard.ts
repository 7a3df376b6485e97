/**
 * `npm run bench:scorecard`: runs `lockbench scorecard --full`, and writes results/published/scorecard.md. Takes about half
 * an hour. An interrupted run resumes at the same commit.
 */
import type { Scorecard } from '../src/scorecard/scorecard.js';
import { reportOf } from './newest-report.js';
import { publish } from './publish.js';

const { markdown, json, servers } = reportOf('scorecard', '--full');
const { rows } = json as Scorecard;

publish(
  'scorecard',
  `# Which lock breaks under which fault?

The report of \`lockbench scorecard --full\`: ${rows.length} locks, each with up to ${Math.max(...rows.map(({ cells }) => cells.length))} faults, on ${servers.join(', ')}.
[The rules](../../docs/scorecard-rules.md) explain the words and the faults, and [Known locks](../../docs/known-locks.md) explains the results.

A run can show that a lock breaks, but not that it never does. Several tests share the cores, which can make a lock look _unavailable_. [Speed](speed.md) has better figures than the column _free lock_.

## The report

${markdown}`,
);
