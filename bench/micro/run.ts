/**
 * `npm run bench:micro [PART...]`: measures the speed of single parts of lockbench, such as the Redis parser. Compare
 * the ratios in the printed table, because absolute times depend on the machine.
 */
import { exitCodes } from '../../src/contract/index.js';
import { openServers, type ServerHost } from '../../src/backends/open-servers.js';
import { locks } from './locks.js';
import { pacing, planning, waiting } from './pacing.js';
import { recording } from './recording.js';
import { proxy } from './proxy.js';
import { resp } from './resp.js';

const parts: Readonly<Record<string, (host: () => Promise<ServerHost>) => Promise<void>>> = {
  recording,
  resp,
  waiting,
  pacing,
  planning,
  locks: async (host) => locks(await host()),
  relay: async (host) => proxy(await host()),
};

const chosen = process.argv.slice(2);
const unknown = chosen.filter((name) => !Object.hasOwn(parts, name));
if (unknown.length > 0) {
  process.stderr.write(
    `bench:micro: there is no part ${unknown.join(', ')}. Use one of ${Object.keys(parts).join(', ')}\n`,
  );
  process.exit(exitCodes.usage);
}

const opened: Promise<ServerHost>[] = [];
const host = (): Promise<ServerHost> => {
  if (opened.length === 0)
    opened.push(
      openServers('redis', {
        kind: 'auto',
        image: 'redis:8-alpine',
        persistence: 'none',
        keyPrefix: 'micro:',
      }),
    );
  return opened[0];
};
try {
  for (const name of chosen.length > 0 ? chosen : Object.keys(parts)) await parts[name](host);
} finally {
  for (const one of opened) await (await one).close();
}
