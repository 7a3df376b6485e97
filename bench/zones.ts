/** `npm run bench:zones`: writes results/published/zones.md in about five minutes. */
import { formatUs } from '../src/base/units.js';
import type { RunResult } from '../src/contract/index.js';
import { longestOutage } from '../src/measure/metrics/outage.js';
import { tableNotes } from '../src/reports/benchmark/answer.js';
import { zoneSettingTexts } from '../src/reports/benchmark/zones.js';
import { layOut } from '../src/reports/shared/grid.js';
import { lockbench } from './known-answers/part.js';
import { commandFor, far } from './known-answers/zones.js';
import { publish } from './publish.js';
import { mainTables } from '../src/reports/benchmark/lock-page.js';

const result = lockbench(commandFor(far));
const { runs } = result;

function recoveryOf(run: RunResult): string {
  const outage = longestOutage(run);
  if (outage === null) return 'No outage';
  return outage.untilMs === null ? 'No recovery' : 'Recovered after an outage';
}

const recoveries = ['No outage', 'Recovered after an outage', 'No recovery'].map((recovery) => {
  const names = runs.filter((run) => recoveryOf(run) === recovery).map(({ strategy }) => `\`${strategy}\``);
  return `- **${recovery}:** ${names.join(', ') || 'none'}.`;
});
const mediansUs = runs.flatMap(({ freeKey }) => freeKey?.acquireUs.p50 ?? []);
const always = tableNotes(runs).filter(({ shown }) => shown === 'always');
const notes = [...always.map(({ text }) => text), ...zoneSettingTexts(runs)];
const tables = mainTables(result).map((table) => layOut(table, 120, (_, text) => text).lines.join('\n'));

const page = `# Lock designs across zones

What does each design cost when its servers are far apart, and does it survive the loss of a zone? In this run, the round trips from the clients to three [simulated zones](../../docs/zones.md) were ${far.join(', ')} ms. The median uncontended acquire took from ${formatUs(Math.min(...mediansUs))} to ${formatUs(Math.max(...mediansUs))}, depending on the design.

Then all servers in the nearest zone were killed, including the primary or leader:

${recoveries.join('\n')}

## The run

With lockbench [installed](../../docs/install.md), this command repeats it:

\`\`\`sh
lockbench ${commandFor(far)}
\`\`\`

\`\`\`text
${tables.join('\n\n')}
\`\`\`

${notes.map((text) => `- ${text}`).join('\n')}

## How to read the tables

- **wait** is the time to acquire the lock, including retries. The uncontended rows show what the distances cost. The contended rows include the loss of the zone. A \`-\` in place of a percentile means too few samples.
- **violations** counts overlapping critical sections, out of the acquires that were checked.
- **outage** is the longest period in which clients requested the lock and nobody acquired it.
- **failing** replaces a median if so many of its requests failed that it would be misleading. **unfinished** is the share of requests that were still waiting when the run ended.
- The last table has the costs of one uncontended acquire. **after fault** is its median while the zone is still down.

[Results](../../docs/results.md) explains the other columns.

## Method and limits

- This is one run with 8 clients. Outages vary from one election to the next.
- The servers use short failure detection timeouts. With their default timeouts, expect longer outages.
- The latency of etcd includes creating a lease for each acquire, while ZooKeeper reuses its session.`;
publish('zones', page);
