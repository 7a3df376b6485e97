/** Reads the file of `--load FILE`. Its rows stay in memory, so that a run does not see later changes of the file. */
import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { decodeText, readSmallBytes, whyUnreadable } from '../../base/small-file.js';
import { LockbenchError, type Plan, type Replay, type ReplayedRequests } from '../../contract/index.js';
import { columnsOption, requestsOf, type Traffic, type TrafficFile } from '../../rules/replay.js';
import { TrafficRefusal } from './bad-cell.js';
import type { ColumnOptions } from './columns.js';
import { parseTraffic } from './parse-traffic.js';

const mostMegabytes = 256;
const read = new Map<string, Traffic>();
const keyOf = (sha256: string, { columns, hasHold, where = [] }: ColumnOptions): string =>
  JSON.stringify([sha256, columns, hasHold, where]);
/** A plan has already settled the length of its jobs. */
const optionsOf = (source: Traffic['source']): ColumnOptions => ({
  columns: columnsOption(source),
  where: source.where?.conditions,
  hasHold: true,
});

/** Other kinds of files, by their first bytes. */
const otherFormats: readonly (readonly [start: RegExp, name: string, advice: string])[] = [
  [/^1f8b/, 'compressed with gzip', 'Unpack it: gunzip -c FILE > requests.csv'],
  [/^28b52ffd/, 'compressed with zstd', 'Unpack it: zstd -dc FILE > requests.csv'],
  [/^fd377a585a/, 'compressed with xz', 'Unpack it: xz -dc FILE > requests.csv'],
  [/^425a683.314159/, 'compressed with bzip2', 'Unpack it: bunzip2 -c FILE > requests.csv'],
  [/^504b0304/, 'a zip archive or an Excel workbook', 'Unpack it with unzip, or save the sheet as CSV.'],
];

/** Texts in other formats. Only a file that cannot be read is compared with them. */
const otherTexts: readonly (readonly [sign: RegExp, name: string, advice: string])[] = [
  [/^\s*\[\s*\{/, 'a JSON array', "Write one object in each line: jq -c '.[]' FILE > requests.jsonl"],
  [/^\s*\{ *\r?\n/, 'JSON with several lines for each object', 'Join them: jq -c . FILE > requests.jsonl'],
  [/^-\[ RECORD 1 \]/m, "psql's expanded display", 'Export it with psql --csv.'],
  [/^([\w.@]+=("[^"\n]*"|[^\s",;]*) ){2}/m, 'logfmt', 'Export the log as CSV or as JSON lines.'],
];

function trafficIn(bytes: Buffer, options: ColumnOptions): Traffic {
  const refuseIfIn = (formats: typeof otherFormats, start: string): void => {
    const format = formats.find(([sign]) => sign.test(start));
    if (format !== undefined) throw new TrafficRefusal(`the file is ${format[1]}`, format[2]);
  };
  refuseIfIn(otherFormats, bytes.toString('hex', 0, 8));
  const text = decodeText(bytes);
  try {
    return parseTraffic(text, options);
  } catch (error) {
    refuseIfIn(otherTexts, text.slice(0, 1000));
    throw error;
  }
}

export function readTrafficFile(path: string, options: ColumnOptions = {}): TrafficFile {
  try {
    const bytes = readSmallBytes(path, mostMegabytes);
    const sha256 = createHash('sha256').update(bytes).digest('hex');
    const traffic = read.get(keyOf(sha256, options)) ?? trafficIn(bytes, options);
    read.set(keyOf(sha256, options), traffic).set(keyOf(sha256, optionsOf(traffic.source)), traffic);
    return { file: resolve(path), sha256, traffic };
  } catch (cause) {
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--load ${path}: ${whyUnreadable(cause)}`,
      cause instanceof TrafficRefusal
        ? cause.hint
        : 'Expected CSV with a header such as time,key,duration_ms, and rows such as 2027-01-05 08:49:40.123,order-17,20, or JSON lines with such fields',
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
  const known = read.get(keyOf(replay.sha256, optionsOf(replay)));
  if (known !== undefined) return requestsOf(known, replay);
  const file = readTrafficFile(replay.file, optionsOf(replay));
  refuseChangedFile(replay, file);
  return requestsOf(file.traffic, replay);
}
