/**
 * `npm run bench:scorecard`: writes results/published/scorecard.md in about five minutes. With `--full`, writes faults.md
 * instead. That takes up to an hour, and an interrupted run resumes at the same commit.
 */
import { outcomeTexts } from '../src/reports/scorecard/cells.js';
import type { ScorecardRow } from '../src/scorecard/row.js';
import type { Scorecard } from '../src/scorecard/scorecard.js';
import { judgedFaults } from '../src/scorecard/tests.js';
import { reportOf } from './newest-report.js';
import { publish } from './publish.js';

const designs = 'failover-sentinel,redlock-fenced,postgres,postgres-lease,etcd,zookeeper';
const inScorecard = new Set([...judgedFaults.values()].map(([fault]) => fault)).add('split-brain');

function harmOf({ strategy, cells, breaksWithoutFault }: ScorecardRow): string {
  if (breaksWithoutFault !== undefined) return `- \`${strategy}\` breaks without any fault: \`${breaksWithoutFault}\``;
  const further = cells.filter(({ event, fault, outcome }) => !event && !inScorecard.has(fault) && outcome !== 'held');
  const parts = Object.entries(outcomeTexts).flatMap(([outcome, [word]]) => {
    const faults = further.filter((cell) => cell.outcome === outcome).map(({ fault }) => fault);
    return faults.length === 0 ? [] : `**${word}**: ${faults.join(', ')}.`;
  });
  return `- \`${strategy}\` ${parts.join(' ') || 'had no harm.'}`;
}

function publishFaults(): void {
  const { json, servers } = reportOf('scorecard', '--full');
  const text = `# Every lock under further faults

\`lockbench scorecard --full\` on ${servers.join(', ')}. This page leaves out the events of [the scorecard](scorecard.md), such as a split. [Known locks](../../docs/known-locks.md) explains the results.
A fault that is not listed did no harm in this run, or does not apply to the lock. One run can miss a bug: for example, a delayed restart can make the tokens of \`redlock-fenced\` go backwards. Several tests share the cores, which can make a lock look _unavailable_.

${(json as Scorecard).rows.map(harmOf).join('\n')}`;
  publish('faults', text, 'bench:scorecard -- --full');
}

function publishDesigns(): void {
  const { markdown, servers } = reportOf('scorecard', '--strategy', designs);
  const [firstScreen] = markdown.split('- On the web page');
  const text = `# Which design breaks in which event?

\`lockbench scorecard --strategy ${designs}\` on ${servers.join(', ')}.
[The rules](../../docs/scorecard-rules.md) explain the words and the events. A run can show that a lock breaks, but not that it never does. [The README](../../README.md) has four more designs, and [further faults](faults.md) include the libraries.

${firstScreen}`;
  publish('scorecard', text);
}

if (process.argv.includes('--full')) publishFaults();
else publishDesigns();
