/**
 * Decides what lockbench shows of data from outside: commands, replies, errors, recorded keys and column samples. It
 * lists what is harmless at each position, and replaces everything else by a mark of `placeholders.ts`.
 */
import { wallClock } from './clock.js';
import { withoutTokens } from './message-patterns.js';
import { secretMasker } from './passwords.js';
import { generalized, markOf, numbered } from './placeholders.js';

/**
 * What the position of a text says about it. A `number` is a time, duration or counter by the grammar of its command.
 * `code` is a word of a statement, a `name` is a key or an identifier, and a `sample` is a cell of a log. Anything else
 * is a `value`.
 */
export type Meaning = 'value' | 'number' | 'code' | 'name' | 'sample' | 'error';
export type Render = (meaning: Meaning, text: string) => string;

/** What lockbench has given to the user's code, and may therefore show. */
export interface Supplied {
  /** The source of a regular expression for the names of the locks, without a capturing group. */
  readonly names?: string;
  /** Is shown in place of each of these names. Default: the name */
  readonly label?: string;
  readonly durationsMs?: readonly number[];
  readonly counters?: readonly (number | bigint)[];
  /** The time on the clock of the user's code, in ms since 1970. Default: now */
  readonly nowMs?: number;
}

const dayMs = 86_400_000;
/** A longer text is no name, and is not searched for harmless parts. */
const longestRead = 1000;
/** More digits can be a phone number or an account. */
const mostDigits = 5;
const number = /^-?\d+(\.\d+)?$/;
const flag = /^(-?\d?|t|f|true|false|null)$/i;
const duration = /^(\d{1,7}(\.\d+)? ?(ms|s|min)|(\d{1,7}(\.\d+)?)? ?((milli)?second|minute|hour|day)s?)$/i;
const isoMoment = /^\d{4}-\d\d-\d\d[ T][\d:.+Z-]+$/;

/** Matches a word such as `order`, `apiKey`, `ID` or `v2`, or a number, but no hexadecimal ID. */
const plainWord =
  /^(?![\da-f]{8})((\p{Lu}?\p{Ll}{1,15}(\p{Lu}\p{Ll}{1,15}){0,3}|[\p{Lu}\p{Lo}]{0,10})\d*|\d+[a-z]{1,2})$/u;
const levelOfKey = /[^:/{}|]+/g;
const betweenWords = /[-_. *?#[\]]/;
/** Splits a level such as `session_9f8a…` into its leading words, its ID, and the separators at its end. */
const aroundId = /^([-_.]*(?:(?![a-f]{8})[a-z]{3,15}[-_.])*)(.*?)([-_.*]*)$/s;

const date = /(?<![\d.-])(\d{4}([-/.]\d\d?){2}|(\d\d?[-/.]){2}(\d{4}|\d\d)|20\d\d[01]\d[0-3]\d(T\d{6})?)(?![.-]?\d)/g;
const timeOfDay = /T?(?<!\d)\d\d?:\d\d(:\d\d([.,:]\d+)?)?( ?(UTC|GMT)?[+-]\d\d(:?\d\d)?)?/g;
/** Matches the day and month of a date in words, a weekday, a year, or a time zone. */
const wordOfDate =
  /(\d\d?[-/ ])?(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]*[-/ ]+\d{1,4}|\b((Mon|Tue|Wed|Thu|Fri|Sat|Sun)([a-z]*day)?|20\d\d|[AaPp][Mm]|Z|UTC|[A-Z]{2,4}T)\b/g;
/** Matches an amount below a million or with decimals, with its unit. */
const amount = /^-?(\d{1,6}|(\d{1,3}([.,]\d{3}){0,2}|\d{1,6})[.,]\d+(E[+-]\d+)?) ?\p{L}{0,4}$/u;
/** Matches a Unix time from 2017 to 2033 in any unit. */
const unixTime = /^1[5-9]\d{8}((\d{3})*|[.,]\d+)$/;

/** Matches a quoted text. JSON has quotes inside, and a text that the server has cut has no closing quote. */
const quotedText = /(?<!\w)(['"`])([[{].*|.*?)(\1(?=[.,:;)\]}]*(?:\s|$))|$)/gm;
const beforeName =
  /\b(relation|table|column|constraint|index|function|schema|database|role|user|parameter|(sub)?command|reading|setting|property|module( named)?|package|from|into|update|where) $/i;
const afterName = /^ ((sub)?command|argument|property|key)\b/;

/** The parts of an error in turn: a time, a duration, a number in groups, or a word with its inner punctuation. */
const partOfError = new RegExp(
  [
    /(?<time>\d{4}-\d\d-\d\d[ T]\d\d:[\d:.+Z-]*[\dZ]|(?<![\w.,+-])\d{1,7}(\.\d+)? ?(ms|us|s|min|(milli)?seconds?)\b)/,
    /(?<groups>(?<![\w.:])\+?\(?\d+\)?([ ,/-]\(?\d+\)?)+(?![\w@]|[.:]\w| ?(ms|s)\b))/,
    /[\p{L}\p{N}]([^\s(),;=<>'’"`*[\]]*[\p{L}\p{N}])?/u,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gu',
);
/** Matches an error code, a command, an SQLSTATE, the class of an error, or a name such as `PostgreSQL`. */
const technicalWord =
  /^([A-Z]{1,17}(_[A-Z]+\d?)*|[\dA-Z]{5}|[A-Za-z]+(Error|Exception|Warning)|[A-Za-z][a-z]+[A-Z]{2,4}|[A-Z]?[a-z]{1,20})$/;
const sourceLine = /^[\w.-]+\.([cm]?[jt]sx?|py|php|lua)(:\d+)+$/;

/** The hosts of the run's servers, which errors about connections name. */
const ownHosts = new Set(['127.0.0.1', 'localhost']);

export const rememberHost = (host: string): void => void ownHosts.add(host);

function levelText(level: string): string {
  const isPlain = level.split(betweenWords).every((word) => plainWord.test(word));
  if (isPlain && level.replace(/\D/g, '').length <= mostDigits) return level;
  if (level.includes('@')) return markOf(level);
  return level.replace(aroundId, (_, words: string, id: string, end: string) => words + markOf(id) + end);
}

function isTimeOrAmount(sample: string): boolean {
  const rest = sample.replace(timeOfDay, '').replace(date, '').replace(wordOfDate, '');
  return amount.test(sample) || unixTime.test(sample) || /^[ ,:[\]]*$/.test(rest);
}

/** Returns the function that renders outside data. Its results can contain marks, except for an `error`. */
export function renderer({ names = '(?!)', label, durationsMs = [], counters = [], nowMs }: Supplied = {}): Render {
  const ownName = new RegExp(`(${names})`, 'g');
  const ownNumbers = [...durationsMs.flatMap((ms) => [ms, ms / 1000, Math.ceil(ms / 1000)]), ...counters].map(String);
  const [hideSecrets, hideInError] = [secretMasker('commands'), secretMasker('errors')];

  function isNow(text: string): boolean {
    const inAnyUnit = number.test(text) ? [1e3, 1, 1e-3, 1e-6].map((unitMs) => Number(text) * unitMs) : [];
    const readings = isoMoment.test(text) ? [Date.parse(text)] : inAnyUnit;
    return readings.some((ms) => Math.abs(ms - (nowMs ?? wallClock().getTime())) < dayMs);
  }

  function nameText(text: string): string {
    // The space keeps `session:ann@example.com` from being masked as a login, which would make all such keys equal.
    const parts = hideSecrets(` ${text}`).slice(1).split(ownName);
    return parts.map((part, at) => (at % 2 === 1 ? (label ?? part) : part.replace(levelOfKey, levelText))).join('');
  }

  function valueText(text: string): string {
    if (flag.test(text) || duration.test(text) || ownNumbers.includes(text) || isNow(text)) return hideSecrets(text);
    const rest = text.replace(ownName, '');
    const isKeyOfLock = rest !== text && /^[\w:./{}-]*$/.test(rest);
    return isKeyOfLock ? nameText(text) : markOf(text);
  }

  function wordText(word: string): string {
    const isOwn = ownHosts.has(word.replace(/:\d+$/, '')) || ownNumbers.includes(word) || isNow(word);
    return isOwn || technicalWord.test(word) || sourceLine.test(word) ? word : nameText(word);
  }

  /** Applies the rule for keys to the words of an error. A long number is hidden even if each of its groups is short. */
  function unquotedText(message: string): string {
    return message.replace(partOfError, (part: string, ...rest: unknown[]) => {
      const { time, groups } = rest.at(-1) as Record<string, string | undefined>;
      if (time !== undefined) return part;
      if (groups === undefined) return wordText(part);
      return part.replace(/\D/g, '').length > mostDigits ? markOf(part) : part;
    });
  }

  function errorText(text: string): string {
    const message = hideInError(text).slice(0, longestRead);
    const shown = message.replace(quotedText, (all, open: string, inner: string, close: string, at: number) => {
      const isName = beforeName.test(message.slice(0, at)) || afterName.test(message.slice(at + all.length));
      return open + (isName ? nameText(inner) : valueText(inner)) + close;
    });
    return generalized(unquotedText(withoutTokens(generalized(shown).replace(ownName, (name) => label ?? name))));
  }

  return (meaning, text) => {
    if (meaning === 'error') return errorText(text);
    if (text.length > longestRead) return markOf(text);
    if (meaning === 'code' || (meaning === 'number' && number.test(text))) return hideSecrets(text);
    if (meaning === 'sample' && isTimeOrAmount(text)) return hideSecrets(text);
    const isName = meaning === 'name' || (meaning === 'sample' && !/\s/.test(text));
    return isName ? nameText(text) : valueText(text);
  };
}

/** Renders a key that is compared with no other, in a form that may be printed and stored. */
export const shownName = (name: string): string => generalized(renderer()('name', name));

const originals = new WeakMap<readonly string[], readonly string[]>();

/** Renders a list of keys, in a form that may be printed and stored. */
export function shownNames<Names extends readonly string[]>(names: Names, supplied?: Supplied): Names {
  const render = renderer(supplied);
  const shown = numbered(names.map((name) => render('name', name)));
  originals.set(shown, names);
  return shown as unknown as Names;
}

/** Returns the keys behind a list of `shownNames`. Only this process knows them, so a stored list stays as it is. */
export const realNames = <Names extends readonly string[]>(shown: Names) => (originals.get(shown) ?? shown) as Names;

export const shownError = (message: string, supplied?: Supplied): string => renderer(supplied)('error', message);

/** Returns the renderer of a benchmark, which shows the name of each of its locks as `KEY`. */
export function benchmarkRenderer(keyPrefix: string, durationsMs: readonly number[] = []): Render {
  return renderer({ ...(keyPrefix !== '' && { names: `${RegExp.escape(keyPrefix)}\\d*` }), label: 'KEY', durationsMs });
}
