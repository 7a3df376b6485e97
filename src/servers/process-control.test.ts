import { expect, it } from 'vitest';
import type { AdminCommands } from './admin-commands.js';
import { Fleet, type Member } from './fleet.js';
import { ProcessControl, type ServerSlot } from './process-control.js';
import type { Exit, ServerProcess } from './server-process.js';

function fakeServer() {
  let exit: (how: Exit) => void = () => {};
  const exited = new Promise<Exit>((resolve) => (exit = resolve));
  const die = async (): Promise<void> => {
    exit({ code: null, signal: 'SIGKILL' });
    await exited;
  };
  const server = { exited, crash: die, stop: die } as ServerProcess;
  const fleet = new Fleet([], '', {} as AdminCommands);
  return { fleet, die, control: new ProcessControl(0, { name: 'redis-1' } as ServerSlot, fleet, {} as Member, server) };
}

it('records the death of a server that exits by itself', async () => {
  const { fleet, die } = fakeServer();
  await die();
  expect(fleet.deaths).toEqual(['redis-1 exited (SIGKILL), although no fault was aimed at it']);
});

it.each(['kill', 'stop'] as const)('records no death after %s', async (method) => {
  const { fleet, control } = fakeServer();
  await control[method]();
  expect(fleet.deaths).toEqual([]);
});
