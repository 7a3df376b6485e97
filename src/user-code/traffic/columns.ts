/** Decides which columns hold the time, the key, the duration and the wait. It asks instead of guessing. */
import { maskIfSecret } from '../../base/passwords.js';
import { shellQuoted } from '../../base/shell-text.js';
import { inWords } from '../../base/words.js';
import type { LoggedMoment } from '../../contract/index.js';
import { unitMsOf, unixUnitMsOf } from './amounts.js';
import { MissingWaits, quotedCells, quotedName } from './bad-cell.js';
import { isNamed, mayBeDuration, mayBeWait, momentOfHeader, unitOfHeader, wordsOf, type Role } from './column-names.js';
import { isDate, isMoment, isTime, isTimeOfDay } from './dates.js';
import { isValue, type Column, type Table } from './table.js';

export interface Chosen extends Column {
  /** As `--columns` names it, such as `held:ms`. */
  readonly text: string;
  readonly unitMs: number | undefined;
  /** Only set for a time whose date has a column of its own. */
  readonly date?: Column | undefined;
}

type Choice = { [role in Role]?: Chosen | undefined } & { moment?: LoggedMoment | undefined };

export interface Layout extends Choice {
  readonly moment: LoggedMoment;
  readonly time: Chosen;
  readonly key: Chosen;
}

export interface ColumnOptions {
  /** The text of `--columns`. */
  readonly columns?: string | undefined;
  /** True if `--hold` gives the length of the jobs. */
  readonly hasHold?: boolean;
  /** The texts of `--where`. */
  readonly where?: readonly string[] | undefined;
}

/** A refusal that `--columns` can settle. */
export class UnclearColumns extends Error {}

const moments: readonly LoggedMoment[] = ['requested', 'acquired', 'released'];
const otherRoles = ['key', 'wait', 'duration'] as const;
const mostShownColumns = 100;

const chosenOf = (column: Column): Chosen => ({ ...column, text: column.name, unitMs: unitOfHeader(column) });

export const namedColumn = (name: string, columns: readonly Column[]): Column | undefined =>
  columns.find((one) => [one.name, String(one.index + 1)].includes(name)) ??
  columns.find((one) => one.name.toLowerCase() === name.toLowerCase());

/** Finds the column of a text such as `held_ms`, `3`, `held:ms` or `Day+Time`. */
function columnOf(text: string, columns: readonly Column[]): Chosen {
  const whole = namedColumn(text, columns);
  if (whole !== undefined) return chosenOf(whole);
  const [, day = '', name = '', unit] = /^(?:([^+]+)\+)?(.+?)(?::(\p{L}+))?$/u.exec(text) ?? [];
  const [date, column] = [namedColumn(day, columns), namedColumn(name, columns)];
  if (column === undefined || (day !== '' && date === undefined))
    throw new UnclearColumns(`the file has no column ${quotedName(text)}`);
  const unitMs = unit === undefined ? unitOfHeader(column) : unitMsOf(unit);
  if (unit !== undefined && unitMs === undefined)
    throw new UnclearColumns(`${quotedName(text)} has an unknown unit. Use s, ms, us or ns`);
  return { ...column, text, unitMs, date };
}

function givenChoice(option: string, columns: readonly Column[]): Choice {
  const choice: Choice = {};
  for (const part of option.split(/,(?=\s*\w+\s*=)/)) {
    const [, name = part, text = ''] = /^\s*(\w+)\s*=\s*(.*?)\s*$/.exec(part) ?? [];
    const moment = moments.find((one) => one === name);
    const role = moment === undefined ? otherRoles.find((one) => one === name) : 'time';
    if (role === undefined)
      throw new UnclearColumns(`--columns takes ${inWords([...moments, ...otherRoles])}, but not ${quotedName(name)}`);
    if (choice[role] !== undefined) throw new UnclearColumns(`--columns gives the ${role} twice`);
    const chosen = columnOf(text, columns);
    if (otherRoles.some((one) => choice[one]?.index === chosen.index) || choice.time?.index === chosen.index)
      throw new UnclearColumns(`--columns uses the column ${quotedName(chosen.name)} twice`);
    choice[role] = chosen;
    if (moment !== undefined) choice.moment = moment;
  }
  return choice;
}

/** Returns the columns that may have a role. Only a single one leaves no doubt. */
function candidatesFor(role: Role, { header, columns }: Table): readonly Column[] {
  if (header === undefined) {
    const isPlain = columns.length <= 3 && isValue(columns[0].sample);
    return columns.filter(({ index }) => isPlain && ['time', 'key', 'duration'][index] === role);
  }
  const plain = columns.filter((one) => isNamed(role, one));
  const named = role === 'time' && plain.length === 0 ? columns.filter(momentOfHeader) : plain;
  if (role !== 'time' || named.length === 0 || named[0].header.toLowerCase() === 'time') return named;
  // Another time in the row may be the one of the request.
  return columns.filter((one) => named.includes(one) || (isTime(one.sample) && !isTimeOfDay(one.sample)));
}

function clearChoice(table: Table): Choice {
  const [time, key, duration, wait] = (['time', 'key', 'duration', 'wait'] as const).map((role) => {
    const candidates = candidatesFor(role, table);
    return candidates.length === 1 ? chosenOf(candidates[0]) : undefined;
  });
  return { time, key, duration, wait, moment: time && momentOfHeader(time) };
}

/** Returns whether the key, or a column that an option names, may be inside another column. */
export function lacksColumns(table: Table, { columns: option, where = [] }: ColumnOptions): boolean {
  if (where.some((text) => namedColumn(text.split('=')[0].trim(), table.columns) === undefined)) return true;
  if (option === undefined) return table.header === undefined || candidatesFor('key', table).length === 0;
  try {
    givenChoice(option, table.columns);
    return false;
  } catch {
    return true;
  }
}

/** Lists the columns, and prints the option with all that is clear. It never says which moment the times are. */
export function columnsHint(table: Table): string {
  const choice = clearChoice(table);
  const shown = table.columns.slice(0, mostShownColumns);
  const width = Math.max(...shown.map(({ name }) => name.length));
  const samples = quotedCells(shown.map(({ sample }) => sample));
  const lines = shown.map(({ name, header }, at) => `  ${name.padEnd(width)}  ${maskIfSecret(header, samples[at])}`);
  const isLikely = { key: true, wait: shown.some(mayBeWait), duration: unusedOf(table, choice).some(mayBeDuration) };
  const roles = otherRoles.filter((role) => isLikely[role] || choice[role] !== undefined);
  const textOf = (one?: Chosen): string =>
    one === undefined ? 'NAME' : one.text + (one.unitMs === undefined && /^[\d.,]+$/.test(one.sample) ? ':UNIT' : '');
  const parts = [`MOMENT=${choice.time?.text ?? 'NAME'}`, ...roles.map((one) => `${one}=${textOf(choice[one])}`)];
  return [
    'The columns, with a sample of each:',
    ...lines,
    `Complete this option: --columns ${shellQuoted(parts.join())}`,
    'MOMENT is what the times record: requested, acquired or released. The duration is how long the lock was held, without the wait. If a header has no unit, add it, as in NAME:ms.',
  ].join('\n');
}

export function unusedOf({ columns }: Table, { time, key, duration, wait }: Choice): readonly Column[] {
  const used = [time, time?.date, key, duration, wait].map((one) => one?.index);
  return columns.filter(({ index }) => !used.includes(index));
}

const namesOf = (columns: readonly Column[]): string =>
  inWords(
    columns.slice(0, 5).map(({ name }) => quotedName(name)),
    'or',
  );

/** Refuses a file whose headers do not settle the roles. */
function refuseDoubt(table: Table): void {
  const waits = table.columns.filter(mayBeWait);
  const { moment, time, wait } = clearChoice(table);
  if (waits.length === 0 && time && moment !== undefined && moment !== 'requested')
    throw new MissingWaits(`the times are those in ${quotedName(time.name)}`);
  const others = waits.filter(({ index }) => index !== wait?.index);
  if (moment !== undefined && others.length > 0)
    throw new UnclearColumns(`the wait could be in the column ${namesOf(waits)}`);
  if (moment === undefined && waits.length > 0)
    throw new UnclearColumns(
      `the file has waits in ${namesOf(waits)}, so its times may be those of the request, the acquire or the release`,
    );
  for (const role of ['time', 'key', 'duration'] as const) {
    const candidates = candidatesFor(role, table);
    if (candidates.length > 1) throw new UnclearColumns(`the ${role} could be in the column ${namesOf(candidates)}`);
    if (candidates.length === 0 && role !== 'duration')
      throw new UnclearColumns(
        `the ${table.header ? 'header' : 'file has no header, and'} does not say which column is the ${role}`,
      );
  }
}

/** Joins a time of day with the column `date`, and refuses to drop any other date. */
function withDate(time: Chosen, unused: readonly Column[]): Chosen {
  const half = unused.find(({ sample }) => /^[ap]\.?m\.?$/i.test(sample));
  if (half !== undefined && isMoment(time.sample))
    throw new Error(
      `AM and PM are in a column of their own, ${quotedName(half.name)}. Export the times with a 24-hour clock`,
    );
  if (time.date !== undefined || !isTimeOfDay(time.sample)) return time;
  const date = unused.find((one) => wordsOf(one) === 'date' && !isMoment(one.sample));
  const other = unused.find(({ sample }) => isDate(sample.replace(/[ T]0?0(:00)+[.0]*Z?$/, '')));
  if (date !== undefined || other === undefined) return { ...time, date };
  throw new UnclearColumns(
    `the times have no date, but ${quotedName(other.name)} has dates. Name the time ${quotedName(`${other.name}+${time.name}`)}, or delete that column`,
  );
}

/** nginx calls its column of Unix seconds `msec`. */
function refuseUnlikelyUnit({ name, text, sample, unitMs }: Chosen): void {
  const unixMs = unixUnitMsOf(Number(sample)) ?? unitMs;
  if (text === name && unitMs !== undefined && unitMs !== unixMs)
    throw new UnclearColumns(
      `${quotedName(name)} looks like Unix time in another unit than its header says. Add the unit`,
    );
}

export function layoutOf(table: Table, { columns: option, hasHold = false }: ColumnOptions): Layout {
  if (option === undefined) refuseDoubt(table);
  const choice = option === undefined ? clearChoice(table) : givenChoice(option, table.columns);
  const { moment = 'requested', time, key, duration, wait } = choice;
  if (time === undefined || key === undefined)
    throw new UnclearColumns(`--columns needs ${time === undefined ? inWords(moments, 'or') : 'key'}`);
  if (moment !== 'requested' && wait === undefined)
    throw new UnclearColumns(
      `--columns needs wait with ${moment}. These times already lie one behind the other for each key, so without the waits, the replay would show almost no waiting`,
    );
  if (moment === 'released' && duration === undefined)
    throw new UnclearColumns('--columns needs duration with released, to calculate when each request started');
  refuseUnlikelyUnit(time);
  const layout = { moment, time: withDate(time, unusedOf(table, choice)), key, duration, wait };
  const possible = duration === undefined && !hasHold ? unusedOf(table, layout).filter(mayBeDuration) : [];
  if (possible.length === 0) return layout;
  throw new UnclearColumns(
    `the duration of the jobs may be in the column ${namesOf(possible)}. Name it, or give the length of a job with --hold`,
  );
}
