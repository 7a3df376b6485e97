/**
 * Noise is a value that differs between two runs of the same calls in the same order, such as a time or a new id. This
 * file learns which columns and fields have noise, and hides it from comparisons.
 */
import type { Run } from '../record.js';
import { answerItem, effectItem, itemsOf, keyItem, type Item } from './items.js';

/** The results of a run, without the values that differ from run to run. */
export interface Outcome {
  /** Rows and effects. */
  readonly items: readonly Item[];
  readonly keys: readonly Item[];
  /** The answer of each caller. Null for a call that did not run, or did not end. */
  readonly answers: readonly (Item | null)[];
  readonly later: readonly { readonly answers: readonly Item[]; readonly effects: readonly Item[] }[];
}

/**
 * Levels that say how much of a value is compared. Each field starts at 0, which compares the value itself. Its level
 * rises until the field is equal in two runs of the same calls in the same order.
 * - 1: the content of a new row instead of its id, and the day of a timestamp instead of the exact time
 * - 2: only whether there is a value
 * - 3: nothing
 */
const [byMeaning, byPresence, hidden] = [1, 2, 3];
export const unknownValue = '?';
const dayMs = 86_400_000;
const nowToleranceMs = 2000;

export const generalPath = (path: string): string => path.replace(/\[\d+\]/g, '');
const pathKey = ({ kind, source }: Item, path: string): string => JSON.stringify([kind, source, generalPath(path)]);

export function itemText({ kind, source, change, row, fields }: Item): string {
  return JSON.stringify([kind, source, change, row, [...fields].sort(([a], [b]) => (a < b ? -1 : 1))]);
}

/** Returns the time that a value stands for, in ms since 1970. Null if it is no time. */
function timeOf(json: string, nearMs: number): number | null {
  const [, date, zone] = /^"(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?)(Z|[+-][\d:]+)?"$/.exec(json) ?? [];
  const number = Number(json.replaceAll('"', ''));
  const times =
    date === undefined
      ? [number, 1000 * number].filter((ms) => Math.abs(ms - nearMs) < 400 * dayMs)
      : (zone === undefined ? ['Z', ''] : [zone]).map((one) => Date.parse(`${date}${one}`));
  return times.filter(Number.isFinite).sort((a, b) => Math.abs(a - nearMs) - Math.abs(b - nearMs))[0] ?? null;
}

function patternOf(text: string): RegExp {
  const escaped = text.trim().replace(/[$()+.?[\\\]^{|}]/g, '\\$&');
  return new RegExp(`^${escaped.replaceAll('*', '.*')}($|\\.)`, 'i');
}

function everyItem({ items, keys, answers, later }: Outcome): readonly Item[] {
  const others = later.flatMap((call) => [...call.answers, ...call.effects]);
  return [...items, ...keys, ...answers.filter((one) => one !== null), ...others];
}

/** Describes the new rows of a run, by their id and then by their table. */
type Labels = ReadonlyMap<string, ReadonlyMap<string, string>>;

export class Noise {
  /** Keys without an expiry whose content fits no sequential run, but has changed no later call. */
  readonly unjudgedKeys = new Set<string>();
  readonly #levels = new Map<string, number>();
  /** The tables whose ids each field has held. Two tables can give the same number to their new rows. */
  readonly #targets = new Map<string, Set<string>>();
  readonly #ignored: readonly RegExp[];

  constructor(private readonly ignore: readonly string[]) {
    this.#ignored = ignore.map(patternOf);
  }

  get notCompared(): readonly string[] {
    const learned = [...this.#levels].flatMap(([key, level]) => {
      const [kind, source, path] = JSON.parse(key) as [Item['kind'], string, string];
      if (level < byPresence) return [];
      if (kind === 'row') return `${source}.${path}`;
      return kind === 'answer' ? `${path || 'the value'} in the answer of ${source}` : `parts of the ${kind} ${source}`;
    });
    return [...new Set([...this.ignore, ...learned, ...[...this.unjudgedKeys].map((name) => `the key ${name}`)])];
  }

  #isIgnored(...names: readonly string[]): boolean {
    return this.#ignored.some((pattern) => names.some((name) => pattern.test(name)));
  }

  /** Returns the new row whose id is in a field, in words. */
  #labelOf(key: string, value: string, labels: Labels | null): string | undefined {
    const [rows, targets] = [labels?.get(value.replaceAll('"', '')), this.#targets.get(key)];
    return [...(rows ?? [])].find(([table]) => targets?.has(table) ?? true)?.[1];
  }

  #mask(item: Item, { clock: [fromMs, toMs] }: Run, labels: Labels | null): Item | [] {
    if (item.kind !== 'answer' && this.#isIgnored(item.name, item.partition ?? item.name)) return [];
    const fields = new Map<string, string>();
    for (const [path, value] of item.fields) {
      const [level, general] = [this.#levels.get(pathKey(item, path)) ?? 0, generalPath(path)];
      if (level === hidden || (level > 0 && labels === null)) continue;
      if (this.#ignored.length > 0 && this.#isIgnored(`${item.source}.${general}`, general, general.split('.').at(-1)!))
        continue;
      const ms = timeOf(value, fromMs);
      const isNow = ms !== null && ms > fromMs - nowToleranceMs && ms < toMs + nowToleranceMs;
      const days = ms === null ? null : Math.round((ms - fromMs) / dayMs);
      const meaning =
        days === null ? this.#labelOf(pathKey(item, path), value, labels) : days === 0 ? 'now' : `in ${days} days`;
      const masked = level === byPresence ? unknownValue : isNow ? 'now' : level === byMeaning ? meaning : value;
      // Leaves out a field that was only refreshed, such as `updated_at`, because a timestamp in whole seconds changes
      // only in some runs.
      const isRefreshed = (masked === unknownValue || masked === 'now') && item.before?.has(path) === true;
      if (!isRefreshed) fields.set(path, masked ?? value);
    }
    return item.change === 'changed' && fields.size === 0 ? [] : { ...item, fields };
  }

  outcomeOf(run: Run): Outcome {
    const items = itemsOf(run);
    const labels = new Map<string, Map<string, string>>();
    for (const item of items.filter(({ id }) => id !== undefined)) {
      const label = `a new row of ${item.name} ${[this.#mask(item, run, null)].flat().map(itemText).join()}`;
      labels.set(item.id!, (labels.get(item.id!) ?? new Map<string, string>()).set(item.name, label));
    }
    const masked = (all: readonly Item[]): readonly Item[] => all.flatMap((item) => this.#mask(item, run, labels));
    return {
      items: masked(items),
      keys: masked(run.keys.map(keyItem)),
      answers: run.answers.map((answer, caller) => answer && masked([answerItem(run.calls[caller]!.name, answer)])[0]!),
      later: run.later.map(({ name, answers, effects }) => ({
        answers: masked(answers.map((answer) => answerItem(name, answer))),
        effects: masked(effects.map(effectItem)),
      })),
    };
  }

  /** Returns all values of each path, as one text. */
  #valuesOf(run: Run): ReadonlyMap<string, string> {
    const values = new Map<string, string[]>();
    for (const item of everyItem(this.outcomeOf(run)))
      for (const [path, value] of item.fields) {
        const key = pathKey(item, path);
        values.set(key, [...(values.get(key) ?? []), `${item.row} ${value}`]);
      }
    return new Map([...values].map(([key, all]) => [key, all.sort().join('\n')]));
  }

  /**
   * Hides the values that differ between two runs of the same calls in the same order. Learns nothing if the numbers of
   * added or removed rows, of effects or of errors differ.
   * @returns The rows, effect or error whose number differs, in words. Null if only values differ.
   */
  learn(one: Run, other: Run, mayHide: (key: string) => boolean = () => true): string | null {
    const kindsOf = (run: Run): readonly string[] => [
      ...this.outcomeOf(run).items.flatMap(({ kind, source, change }) =>
        change === 'changed' ? [] : kind === 'row' ? `the rows of ${source}` : `the effect "${source}"`,
      ),
      ...run.answers.flatMap((answer, at) => (answer?.error == null ? [] : `the error of ${run.calls[at]!.name}`)),
    ];
    const [here, there] = [kindsOf(one), kindsOf(other)];
    const countIn = (all: readonly string[], kind: string): number => all.filter((it) => it === kind).length;
    const unstable = [...here, ...there].find((kind) => countIn(here, kind) !== countIn(there, kind));
    if (unstable !== undefined) return unstable;
    for (;;) {
      const [a, b] = [this.#valuesOf(one), this.#valuesOf(other)];
      const keys = [...new Set([...a.keys(), ...b.keys()])].filter((key) => a.get(key) !== b.get(key) && mayHide(key));
      if (keys.length === 0) return null;
      // The lowest level rises first, because the meaning of an id depends on the other fields of its row.
      const lowest = Math.min(...keys.map((key) => this.#levels.get(key) ?? 0));
      for (const key of keys) if ((this.#levels.get(key) ?? 0) === lowest) this.#levels.set(key, lowest + 1);
    }
  }

  /**
   * Learns which fields hold values of sequences, because concurrent calls may take these in any order.
   * @param play Plays the calls of `run` again, with sequences that start at other values each time.
   */
  async learnSequences(run: Run, play: () => Promise<Run>): Promise<void> {
    if (!run.usesSequences) return;
    const [one, other] = [await play(), await play()];
    if (this.learn(one, other) !== null) return;
    const known = new Map(this.#targets);
    // In a shifted run, no two tables share an id, so each label names the right table.
    this.#targets.clear();
    for (const item of everyItem(this.outcomeOf(one)))
      for (const [path, value] of item.fields) {
        const table = one.rows
          .map(({ table: { partition, name } }) => partition?.root ?? name)
          .find((name) => value.startsWith(`a new row of ${name} `));
        if (table !== undefined)
          known.set(pathKey(item, path), (known.get(pathKey(item, path)) ?? new Set<string>()).add(table));
      }
    for (const [key, tables] of known) this.#targets.set(key, tables);
    // A field that points to several tables can still be ambiguous in the real run.
    this.learn(run, one, (key) => known.has(key));
  }

  /**
   * Returns a column or effect that depends on state inside a process, such as a counter. Its value is equal in two
   * processes that have run the same calls, and changes with each further call. Returns null if there is none.
   * @param rounds For each round, one run of the call in each of the two processes.
   */
  followsMemory(rounds: readonly (readonly [Run, Run])[]): string | null {
    const values = rounds.map((runs) => runs.map((run) => this.#valuesOf(run)));
    for (const key of new Set(values.flatMap(([first]) => [...first!.keys()]))) {
      const [kind, source, path] = JSON.parse(key) as [Item['kind'], string, string];
      const pairs = values.map((both) => both.map((all) => all.get(key) ?? ''));
      const isTime = pairs.some(
        ([text]) => timeOf(text!.split(/[ \n](?=["\d])/).at(-1)!, rounds[0]![0].clock[0]) !== null,
      );
      // Requires a different value in every round, because a measured duration can be equal in both processes by
      // chance.
      const isCounting =
        new Set(pairs.map(([first]) => first)).size === pairs.length && pairs.every(([a, b]) => a === b);
      if ((kind === 'row' || kind === 'effect') && isCounting && !isTime)
        return kind === 'row' ? `${source}.${path}` : `the effect "${source}"`;
    }
    return null;
  }
}
