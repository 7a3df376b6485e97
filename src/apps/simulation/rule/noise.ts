/**
 * Noise is a value that differs between two runs of the same calls in the same order, such as a time or a new id. This
 * file learns which columns and fields have noise, and hides it from comparisons.
 */
import type { Run } from '../record.js';
import { isNumber, isPresentTime, isSameValue, itemText, sizeOf, timeValue, unmatched } from './difference.js';
import { rowLink, answerItem, effectItem, generalPath, itemsOf, type Item } from './items.js';
import { withParts } from './parts.js';

/** The results of a run, without the values that differ from run to run. */
export interface Outcome {
  readonly run: Run;
  /** Effects, rows and keys. */
  readonly items: readonly Item[];
  /** The answer of each caller. Null for a call that did not run, or did not end. */
  readonly answers: readonly (Item | null)[];
  readonly later: readonly { readonly answers: readonly Item[]; readonly effects: readonly Item[] }[];
}

/**
 * Levels that say how much of a value is compared. Each field starts at 0, which compares the value itself. Its level
 * rises until the field is equal in two runs of the same calls in the same order.
 * - 1: the content of a new row instead of its id, and a number as a time
 * - 2: only whether there is a value
 * - 3: nothing
 */
const [byPresence, hidden] = [2, 3];
export const unknownValue = '?';
/** A random text in an answer that a row or a key has, too. */
export const storedValue = '?stored';

const pathKey = ({ kind, source }: Item, path: string): string => JSON.stringify([kind, source, generalPath(path)]);

/**
 * Returns a date, or a number that can be a time since 1970, in the form that counts from the clock of its test case.
 */
function asTime(json: string, [fromMs, toMs]: Run['clock']): string | undefined {
  const [, date, zone] = /^"(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?)(Z|[+-][\d:]+)?"$/.exec(json) ?? [];
  const number = Number(json.replaceAll('"', ''));
  const times =
    date === undefined
      ? [number / 1000, number, 1000 * number].filter((ms) => Math.abs(ms - fromMs) < fromMs / 2)
      : (zone === undefined ? ['Z', ''] : [zone]).map((one) => Date.parse(`${date}${one}`));
  const [ms] = times.filter(Number.isFinite).sort((a, b) => Math.abs(a - fromMs) - Math.abs(b - fromMs));
  const roundedMs = ms! % 1000 === 0 ? 1000 : 2;
  return ms === undefined ? undefined : timeValue([ms, ms - toMs - roundedMs, ms - fromMs + roundedMs]);
}

function patternOf(text: string): RegExp {
  const pattern = text.trim().split('*').map(RegExp.escape).join('.*');
  return new RegExp(`^${pattern}($|\\.)`, 'i');
}

function everyItem({ items, answers, later }: Outcome): readonly Item[] {
  const others = later.flatMap((call) => [...call.answers, ...call.effects]);
  return [...items, ...answers.filter((one) => one !== null), ...others];
}

/** Describes the new rows of a run, by their id and then by their table. */
type Labels = ReadonlyMap<string, ReadonlyMap<string, string>>;

export class Noise {
  readonly #levels = new Map<string, number>();
  /** The tables whose ids each field has held. Two tables can give the same number to their new rows. */
  readonly #targets = new Map<string, Set<string>>();
  readonly #ignored: readonly RegExp[];

  constructor(
    private readonly ignore: readonly string[],
    private readonly parts?: readonly string[],
  ) {
    this.#ignored = ignore.map(patternOf);
  }

  get notCompared(): readonly string[] {
    const learned = [...this.#levels].flatMap(([key, level]) => {
      const [kind, source, path] = JSON.parse(key) as [Item['kind'], string, string];
      if (level < byPresence) return [];
      if (kind === 'row') return `${source}.${path}`;
      return kind === 'answer' ? `${path || 'the value'} in the result of ${source}` : `parts of the ${kind} ${source}`;
    });
    return [...new Set([...this.ignore, ...learned])];
  }

  #isIgnored(...names: readonly string[]): boolean {
    return this.#ignored.some((pattern) => names.some((name) => pattern.test(name)));
  }

  /** Returns the new row whose id is in a field, in words. */
  #labelOf(key: string, value: string, labels: Labels | null): string | undefined {
    const [rows, targets] = [labels?.get(value.replaceAll('"', '')), this.#targets.get(key)];
    return [...(rows ?? [])].find(([table]) => targets?.has(table) ?? true)?.[1];
  }

  #mask(item: Item, { clock }: Run, labels: Labels | null, stored?: ReadonlySet<string>): Item | [] {
    if (item.kind !== 'answer' && this.#isIgnored(item.name, item.partition ?? item.name)) return [];
    const fields = new Map<string, string>();
    for (const [path, value] of item.fields) {
      const [level, general] = [this.#levels.get(pathKey(item, path)) ?? 0, generalPath(path)];
      if (level === hidden || (level > 0 && labels === null)) continue;
      if (this.#ignored.length > 0 && this.#isIgnored(`${item.source}.${general}`, general, general.split('.').at(-1)!))
        continue;
      const time = asTime(value, clock);
      if (level < byPresence)
        fields.set(
          path,
          (level > 0
            ? (this.#labelOf(pathKey(item, path), value, labels) ?? time)
            : isNumber(value) && !isPresentTime(time)
              ? value
              : time) ?? value,
        );
      else if (item.before?.has(path) !== true)
        fields.set(path, stored?.has(value) === true ? storedValue : unknownValue);
    }
    if (item.kind === 'key')
      return {
        ...item,
        fields,
        row: itemText({
          ...item,
          change: 'added',
          fields: new Map([...fields].filter(([path]) => path.startsWith('#'))),
        }),
      };
    if (item.before === undefined) return { ...item, fields };
    const before = new Map(
      [...item.before].map(([path, value]) => [
        path,
        (isNumber(value) && !fields.get(path)?.startsWith('@') ? value : asTime(value, clock)) ?? value,
      ]),
    );
    return fields.size === 0 ? [] : { ...item, fields, before };
  }

  outcomeOf(run: Run): Outcome {
    const items = itemsOf(run);
    const labels = new Map<string, Map<string, string>>();
    for (const item of items.filter(({ id }) => id !== undefined)) {
      const label = `${rowLink}${item.name} ${[this.#mask(item, run, null)].flat().map(itemText).join()}`;
      labels.set(item.id!, (labels.get(item.id!) ?? new Map<string, string>()).set(item.name, label));
    }
    const masked = (all: readonly Item[]): readonly Item[] => all.flatMap((item) => this.#mask(item, run, labels));
    const stored = new Set(
      items.flatMap(({ kind, fields }) =>
        kind === 'effect' ? [] : [...fields.values()].filter((one) => one.length > 9 && !isNumber(one)),
      ),
    );
    return {
      run,
      items: this.parts === undefined ? masked(items) : withParts(masked(items), this.parts),
      answers: run.answers.map(
        (answer, caller) =>
          answer && (this.#mask(answerItem(run.calls[caller]!.name, answer), run, labels, stored) as Item),
      ),
      later: run.later.map(({ name, answers, effects }) => ({
        answers: masked(answers.map((answer) => answerItem(name, answer))),
        effects: masked(effects.map(effectItem)),
      })),
    };
  }

  #valuesOf(run: Run): ReadonlyMap<string, readonly string[]> {
    const values = new Map<string, string[]>();
    for (const item of everyItem(this.outcomeOf(run)))
      for (const [path, value] of item.fields) values.getOrInsert(pathKey(item, path), []).push(value);
    return values;
  }

  /**
   * Hides the values that differ between two runs of the same calls in the same order. Learns nothing if the numbers of
   * added or removed rows, of effects or of errors differ.
   * @returns The rows, effect or error whose number differs, in words. Null if only values differ.
   */
  learn(
    one: Run,
    other: Run,
    mayHide: (key: string, values: readonly string[]) => boolean = () => true,
  ): string | null {
    const kindsOf = (run: Run): readonly string[] => [
      ...this.outcomeOf(run).items.flatMap(({ kind, source, change }) =>
        change === 'changed' || kind === 'key'
          ? []
          : kind === 'row'
            ? `the rows of ${source}`
            : `the effect "${source}"`,
      ),
      ...run.answers.flatMap((answer, at) => (answer?.error == null ? [] : `the error of ${run.calls[at]!.name}`)),
    ];
    const { extra, missing } = unmatched(kindsOf(one), kindsOf(other));
    const unstable = extra[0] ?? missing[0];
    if (unstable !== undefined) return unstable;
    for (;;) {
      const [a, b] = [this.#valuesOf(one), this.#valuesOf(other)];
      const keys = [...new Set([...a.keys(), ...b.keys()])].filter(
        (key) =>
          sizeOf(unmatched(a.get(key) ?? [], b.get(key) ?? [], isSameValue)) > 0 &&
          mayHide(key, a.get(key) ?? b.get(key)!),
      );
      if (keys.length === 0) return null;
      // The lowest level rises first, because the meaning of an id depends on the other fields of its row.
      const lowest = Math.min(...keys.map((key) => this.#levels.get(key) ?? 0));
      for (const key of keys) if ((this.#levels.get(key) ?? 0) === lowest) this.#levels.set(key, lowest + 1);
    }
  }

  /**
   * Learns which fields hold values of sequences, because concurrent calls may take these in any order.
   * @param runTestCase Runs the calls of `run` again, with sequences that start at other values each time.
   */
  async learnSequences(run: Run, runTestCase: () => Promise<Run>): Promise<void> {
    if (!run.usesSequences) return;
    const [one, other] = [await runTestCase(), await runTestCase()];
    if (this.learn(one, other) !== null) return;
    const known = new Map(this.#targets);
    // In a shifted run, no two tables share an id, so each label names the right table.
    this.#targets.clear();
    for (const item of everyItem(this.outcomeOf(one)))
      for (const [path, value] of item.fields) {
        const table = one.rows
          .map(({ table: { partition, name } }) => partition?.root ?? name)
          .find((name) => value.startsWith(`${rowLink}${name} `));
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
      const pairs = values.map((both) => both.map((all) => all.get(key)?.toSorted().join() ?? ''));
      const isTime = pairs.some(([text]) => text!.startsWith('@') || asTime(text!, rounds[0]![0].clock) !== undefined);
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

/** For `learn`: random texts are ids, which say nothing. Random numbers, such as amounts, are still compared. */
export const onlyTexts = (_: string, values: readonly string[]): boolean => !values.every(isNumber);
