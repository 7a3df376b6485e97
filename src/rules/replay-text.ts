/** Says which requests a run replays, before the run and in its report. */
import { basename } from 'node:path';
import { shownError } from '../base/outside-data.js';
import { shellQuoted } from '../base/shell-text.js';
import { printable } from '../base/terminal-text.js';
import { formatCount, formatSettingMs } from '../base/units.js';
import { countOf } from '../base/words.js';
import type { Replay } from '../contract/index.js';
import { columnsOption, isWholeFile } from './replay.js';

const fileName = ({ file }: Replay): string => printable(basename(file));

/** Formats the multiple of the recorded rate, such as "2.3". */
export const speedText = ({ speed }: Replay): string => String(Number(speed.toPrecision(3)));

function partName(replay: Replay): string {
  if (isWholeFile(replay)) return fileName(replay);
  return `busiest ${replay.lengthMs === 60_000 ? 'minute' : formatSettingMs(replay.lengthMs)} of ${fileName(replay)}`;
}

/** Names a replay in a heading, such as "busiest minute of requests.csv × 2". */
export const replayName = (replay: Replay): string =>
  `${partName(replay)}${replay.speed === 1 ? '' : ` × ${speedText(replay)}`}`;

const startTexts = {
  requested:
    "the file's times are taken as those of the requests. If it logs the acquire or the release, use --columns",
  acquired: 'each request starts at the time of its acquire, minus its wait',
  released: 'each request starts at the time of its release, minus its duration and its wait',
};

/** Quotes the texts of `--where`, without what may be secret. */
const whereText = (conditions: readonly string[]): string =>
  conditions.map((text) => shellQuoted(printable(shownError(text)))).join(', ');

/** Says which lines of the file are not replayed. */
function omittedLines({ where, skippedLines = 0, skippedMessages = [], isCutOff, hasDurations, recorded }: Replay) {
  const needed = recorded ? 'the key or a wait' : 'the key or a duration';
  const lacking = recorded || hasDurations ? needed : 'the key';
  const messages = skippedMessages.map(({ message, lines }) => `"${printable(message)}" (${formatCount(lines)})`);
  const withKey = messages.length === 0 ? '' : `. With a key: ${messages.join(', ')}`;
  return [
    ...(where ? [`--where ${whereText(where.conditions)} left out ${countOf(where.leftOut, 'row')}`] : []),
    ...(where?.unmatched ?? []).map((text) => `no row has ${whereText([text])}`),
    ...(skippedLines > 0 ? [`skipped ${countOf(skippedLines, 'line')} without ${lacking}${withKey}`] : []),
    ...(isCutOff ? ['skipped the last line, because it is cut off'] : []),
  ];
}

export function replayLines(replay: Replay | undefined): string[] {
  if (replay === undefined) return [];
  const { requests, fileRequests, lengthMs, startsAt, speed, isSpread, moment = 'requested', recorded } = replay;
  const all = countOf(fileRequests, 'request');
  const part = isWholeFile(replay)
    ? `all of ${partName(replay)}: ${all} in ${formatSettingMs(lengthMs)}`
    : `the ${partName(replay)}, from ${printable(startsAt)}: ${formatCount(requests)} of ${all}`;
  const pace = speed === 1 ? '' : `, at ${speedText(replay)} times the recorded rate`;
  const columns = columnsOption(replay);
  const source = columns === undefined ? '' : ` (columns ${printable(columns)})`;
  const spread = "the file's times are whole seconds, so the requests of each second are spread evenly over it";
  const gaveUp = recorded?.gaveUp ?? 0;
  const drawn = `${countOf(gaveUp, 'request')} gave up in the recording: a job's length is drawn from the other rows`;
  return [
    `replay of ${part}${pace}${source}`,
    ...(moment === 'requested' && recorded !== undefined ? [] : [startTexts[moment]]),
    ...omittedLines(replay),
    ...(gaveUp > 0 ? [drawn] : []),
    ...(isSpread ? [spread] : []),
  ];
}
