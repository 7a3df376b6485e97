import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import type { Fleet } from './fleet.js';
import { runningServersOf, type ServerControl } from './host.js';
import { killSession, processTreeOf } from '../base/process-identity.js';

afterEach(() => vi.restoreAllMocks());

const pretend = (platform: NodeJS.Platform): unknown => vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);

test('without /proc, the tree of a process has its children and grandchildren', async () => {
  const shell = spawn('sh', ['-c', 'sh -c "sleep 60 & echo \\$\\$ \\$!; wait" & wait'], { detached: true });
  onTestFinished(() => killSession(shell.pid!));
  const [line] = (await once(shell.stdout, 'data')) as [Buffer];
  pretend('darwin');
  expect(processTreeOf(shell.pid!)).toEqual([shell.pid, ...String(line).split(' ').map(Number)]);
});

test.each([
  ['linux', [7, 8]],
  ['darwin', [7]],
] as const)('on %s, a sample of CPU times covers the processes %j', async (platform, expected) => {
  const fleet = { members: [], facts: () => [], leaseRules: () => [] } as unknown as Fleet;
  const control = { pid: 7, family: () => [7, 8] } as unknown as ServerControl;
  const servers = await runningServersOf(fleet, () => Promise.resolve(), [control]);
  pretend(platform);
  expect(servers.families).toEqual([expected]);
});
