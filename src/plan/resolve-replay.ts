/** Derives the rate, the length, the keys and the jobs of a run from the file of `--load FILE`. */
import type { Plan } from '../contract/index.js';
import { formatCount, formatSettingMs } from '../base/units.js';
import { chooseReplay, replayAt } from '../rules/replay.js';
import type { Catalogue } from './catalogue.js';
import type { Problems } from './problems.js';
import type { TypedOptions } from './resolve-load.js';

/** The highest values of `--keys` and of `--duration`. */
const [mostKeys, longestMs] = [1_000_000, 86_400_000];

/** The options that a file rules out, with the reason. */
const conflicts = {
  keys: 'the file gives the keys. Remove --keys',
  'key-choice': 'the file gives the keys. Remove --key-choice',
  operations: 'each row of the file is one request. To replay fewer, use --duration instead of --operations',
  machines: 'a file is replayed only from this machine. Remove --machines',
} as const;

type Replayed = Pick<Plan, 'keys' | 'keyChoice'> &
  ReturnType<typeof replayAt> &
  Partial<Pick<Plan, 'holdMs' | 'holdSpread'>>;

/** Returns the settings that the file decides. Null if the run replays no file. */
export function resolveReplay(
  { typed, hold, ramp }: TypedOptions,
  { trafficFile, callsFiles }: Catalogue,
  problems: Problems,
): Replayed | null {
  if (trafficFile === undefined) return null;
  const refuse = (reason: string): void => problems.refuse('--load', String(typed.load), reason);
  for (const [option, reason] of Object.entries(conflicts)) if (option in typed) refuse(reason);
  if (callsFiles.size > 0) refuse('it replays lock requests, and an application test makes calls. Use an adapter');
  if (ramp.rampToHz !== undefined) refuse('a ramp would distort its bursts. Use --rate max, or several rates');
  const chosen = chooseReplay(trafficFile, typed.duration);
  if (chosen.hold !== null && (hold !== null || typed.hold !== undefined))
    refuse('the file gives the duration of each job. Remove --hold, or leave the duration out of --columns');
  if (chosen.keys > mostKeys) refuse(`it has more than ${formatCount(mostKeys)} keys. Use a shorter --duration`);
  const scaled = replayAt(chosen.replay, typed.rate ?? chosen.replay.recordedHz);
  if (scaled.durationMs > longestMs)
    refuse(`the replay would take more than ${formatSettingMs(longestMs)}. Use a higher --rate`);
  return { ...scaled, keys: chosen.keys, keyChoice: 'recorded', ...chosen.hold };
}
