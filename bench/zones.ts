/** `npm run bench:zones`: writes results/published/zones.md in about five minutes. */
import { tableNotes } from '../src/reports/benchmark/answer.js';
import { mainTables } from '../src/reports/benchmark/page.js';
import { zoneSettingTexts } from '../src/reports/benchmark/zones.js';
import { layOut } from '../src/reports/shared/grid.js';
import { lockbench } from './known-answers/part.js';
import { commandFor, far, type Zones } from './known-answers/zones.js';
import { publish } from './publish.js';

function section(zones: Zones): string {
  const result = lockbench(commandFor(zones));
  const { runs } = result;
  const always = tableNotes(runs).filter(({ shown }) => shown === 'always');
  const remarks = [...always.map(({ text }) => text), ...zoneSettingTexts(runs)];
  const tables = mainTables(result).map((table) => layOut(table, 120, (_, text) => text).lines.join('\n'));
  const command = `\`\`\`sh\nnpx lockbench ${commandFor(zones)}\n\`\`\``;
  const notes = remarks.map((text) => `- ${text}`).join('\n');
  return [`## Zones ${zones.join(', ')} ms away`, command, `\`\`\`text\n${tables.join('\n\n')}\n\`\`\``, notes].join(
    '\n\n',
  );
}

const head =
  '# Designs across zones\n\nOne run with 8 clients. [Zones](../../docs/zones.md) explains the columns. The outages rest on short timers, and vary with each election. The latency of etcd includes a new lease per acquire, while ZooKeeper reuses its session.';
publish('zones', [head, section(far)].join('\n\n'));
