/** Reads the file of `--load FILE`. Its rows stay in memory, so that a run does not see later changes of the file. */
import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { decodeText, readSmallBytes, whyUnreadable } from '../../base/small-file.js';
import { LockbenchError, type Plan, type Replay } from '../../contract/index.js';
import { requestsOf, type ReplayedRequests, type Traffic, type TrafficFile } from '../../rules/replay.js';
import { parseTraffic } from './parse-traffic.js';

const mostMegabytes = 256;
const bySha256 = new Map<string, Traffic>();

export function readTrafficFile(path: string): TrafficFile {
  try {
    const bytes = readSmallBytes(path, mostMegabytes);
    const sha256 = createHash('sha256').update(bytes).digest('hex');
    const traffic = bySha256.get(sha256) ?? parseTraffic(decodeText(bytes));
    bySha256.set(sha256, traffic);
    return { file: resolve(path), sha256, traffic };
  } catch (cause) {
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--load ${path}: ${whyUnreadable(cause)}`,
      'Expected CSV with a header such as time,key,duration_ms, and rows such as 2027-01-05 08:49:40.123,order-17,20',
      { cause },
    );
  }
}

/** Throws if a file is not the one that a plan was made for. */
export function refuseChangedFile(planned: Replay, { sha256 }: Pick<Replay, 'sha256'>): void {
  if (sha256 === planned.sha256) return;
  throw new LockbenchError(
    'BAD_PLAN',
    `the traffic in ${planned.file} has changed since this plan was made`,
    'Restore the file to repeat the run, or start a new run with --load instead of --plan.',
  );
}

/** Returns the requests that a plan replays. Undefined if it has another load. */
export function replayedRequests({ replay }: Pick<Plan, 'replay'>): ReplayedRequests | undefined {
  if (replay === undefined) return undefined;
  const known = bySha256.get(replay.sha256);
  if (known !== undefined) return requestsOf(known, replay);
  const file = readTrafficFile(replay.file);
  refuseChangedFile(replay, file);
  return requestsOf(file.traffic, replay);
}
