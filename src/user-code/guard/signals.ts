/** Lets the user's code signal only its own process, and the processes that it has started. */
import { ChildProcess } from 'node:child_process';
import { processTreeOf } from '../../base/process-identity.js';
import { currentPlace } from '../user-code.js';
import { noteBlocked } from '../warnings.js';
import type { Actor } from './actor.js';
import { around } from './around.js';

export function guardSignals(actor: () => Actor): void {
  const started = new Set<number>();
  around(ChildProcess.prototype, 'spawn', (args, go, child: ChildProcess) => {
    const result = go(args);
    if (child.pid !== undefined) started.add(child.pid);
    return result;
  });
  const isOwn = (pid: number): boolean =>
    pid === process.pid || started.has(pid) || started.values().some((child) => processTreeOf(child).includes(pid));
  around(process, 'kill', (args, go) => {
    const [pid, signal] = args;
    // A negative ID names the group of that process.
    if (signal === 0 || actor() === 'lockbench' || isOwn(Math.abs(Number(pid)))) return go(args);
    // Signal 0 harms nothing, and throws the usual error if there is no such process.
    go([pid, 0]);
    noteBlocked({ action: 'signal', target: `process ${String(pid)}`, place: currentPlace() });
    return true;
  });
}
