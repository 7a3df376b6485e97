/** The option of a lock that sets the timer of a failover, such as `downAfter`. */
import type { LockStrategy } from '../contract/index.js';
import { failureTimerIn } from '../backends/registry.js';
import { formatSettingMs } from '../base/units.js';

/** etcd accepts no longer election timeout. */
export const timerField = { kind: 'duration', default: 0, minMs: 100, maxMs: 50_000, help: '' } as const;

/** Returns the options of a lock for lists and the manual: its own ones, and the timer of its servers. */
export function listedOptions({ options, backend, topology, topologies = [] }: LockStrategy): LockStrategy['options'] {
  const [timer, ...others] = [topology, ...topologies].flatMap((kind) => failureTimerIn(backend, kind) ?? []);
  if (timer === undefined) return options;
  const actor = topology === 'replicated' ? '--fault failover' : 'a failover';
  const defaults = others.map((other) => `${formatSettingMs(other.defaultMs)} on ${other.topology}`);
  const exceptions =
    others.length === 0 ? '' : `. The default is for --topology ${timer.topology}; it is ${defaults.join(' and ')}`;
  const help = `how long ${actor} waits for an unresponsive primary or leader${exceptions}`;
  return { ...options, [timer.option]: { ...timerField, default: timer.defaultMs, help } };
}
