/**
 * `npm run bench:scorecard`: writes results/published/scorecard.md in about five minutes. With `--full`, writes faults.md
 * instead. That takes up to an hour, and an interrupted run resumes at the same commit.
 */
import { explainIntro } from '../src/reports/scorecard/page.js';
import { outcomeLabels } from '../src/reports/scorecard/vocabulary.js';
import type { ScorecardCell } from '../src/scorecard/cell.js';
import type { ScorecardRow } from '../src/scorecard/row.js';
import type { Scorecard } from '../src/scorecard/scorecard.js';
import { gatingFaults } from '../src/scorecard/tests.js';
import { reportOf } from './newest-report.js';
import { publish } from './publish.js';

const designs = 'failover-sentinel,redlock-fenced,postgres,postgres-lease,etcd,zookeeper';
const inScorecard = new Set([...gatingFaults.values()].map(([fault]) => fault)).add('split-brain');

const meanings: Readonly<Record<string, string>> = {
  BROKEN:
    'the lock broke a guarantee: for example, it had two holders, granted an expired lease, or issued a fencing token that did not increase',
  'late write': 'a client wrote after its lease had expired',
  'no lock': 'no violation seen, but nobody could acquire during the fault',
  refused: 'the storage rejected a stale write by its fencing token',
  'not decided': 'the test ran, but proved nothing about the lock',
  'not tested': 'the test did not run',
};

function isListed({ event, fault, outcome }: ScorecardCell): boolean {
  return !event && !inScorecard.has(fault) && outcome !== 'held';
}

function legendOf(rows: readonly ScorecardRow[]): readonly string[] {
  const cells = rows.flatMap((row) => (row.breaksWithoutFault === undefined ? row.cells.filter(isListed) : []));
  return Object.entries(outcomeLabels)
    .filter(([outcome]) => cells.some((cell) => cell.outcome === outcome))
    .map(([outcome, label]) => `| **${label}** | ${meanings[outcome]} |`);
}

function problemsOf({ strategy, cells, breaksWithoutFault }: ScorecardRow): string {
  if (breaksWithoutFault !== undefined)
    return `- \`${strategy}\` is unsafe even without a fault: \`${breaksWithoutFault}\``;
  const further = cells.filter(isListed);
  const parts = Object.entries(outcomeLabels).flatMap(([outcome, label]) => {
    const faults = further.filter((cell) => cell.outcome === outcome).map(({ fault }) => fault);
    return faults.length === 0 ? [] : `**${label}**: ${faults.join(', ')}.`;
  });
  return `- \`${strategy}\` ${parts.join(' ') || 'showed no problem.'}`;
}

function publishFaults(): void {
  const { json, servers } = reportOf('scorecard', '--full');
  const { rows } = json as Scorecard;
  const text = `# Every lock under the other faults

\`lockbench scorecard --full\` on ${servers.join(', ')}. This page omits the faults that [the scorecard](scorecard.md) shows, such as a network partition. [Faults](../../docs/all-faults.md) describes each fault, and [Known locks](../../docs/known-locks.md) explains the main results.

A fault that is not listed caused no violation in this run and did not block the lock, or does not apply to it. One run can miss a bug: for example, a delayed restart can make the tokens of \`redlock-fenced\` go backwards. Tests run concurrently and share the cores, which can make a lock look _blocked_.

\`client-clock-drift\` slows the clients' clocks by 10 %, so a holder outlasts its lease on the server. That can break [any lock with a TTL](../../docs/known-locks.md#clock-drift), including \`postgres-lease\`.

| result | meaning |
| :-- | :-- |
${legendOf(rows).join('\n')}

${rows.map(problemsOf).join('\n')}`;
  publish('faults', text, 'bench:scorecard -- --full');
}

function publishDesigns(): void {
  const { markdown, servers } = reportOf('scorecard', '--strategy', designs);
  // The rest is advice for the person who ran the command.
  const [firstScreen] = markdown.split(`- ${explainIntro}`);
  // The report points to the manual by its path on this machine.
  const linked = firstScreen.replace(/`[^`\n]*\/docs\/([^`\n]+)`/g, '[$1](../../docs/$1)');
  const text = `# Which lock is safe under which fault?

\`lockbench scorecard --strategy ${designs}\` on ${servers.join(', ')}.
[The rules](../../docs/scorecard-cells.md) explain each fault and each cell. The recommendation chooses among these six locks, under these faults. "No violation" below refers only to these faults: etcd and ZooKeeper, like every other lock, are unsafe under some of [the other faults](faults.md), such as clock drift or an expired session. [The README](../../README.md) covers four more designs.

${linked}`;
  publish('scorecard', text);
}

if (process.argv.includes('--full')) publishFaults();
else publishDesigns();
