/**
 * Finds the most frequent results of an app's calls. A design that answers "busy" instead of doing the work looks fast,
 * and only its results show that.
 */
import { withoutTokens } from '../../base/message-patterns.js';
import { hideSecrets, maskIfSecret } from '../../base/passwords.js';
import type { Random } from '../../base/random.js';
import type { CallResults } from '../../contract/index.js';
import { plainData } from '../load-calls.js';
import { sum } from '../../base/sum.js';

/** Number of calls that each worker keeps in each round. */
const sampleSize = 1000;
const mostFields = 20;
const mostResults = 10;
/** A field with up to this many different values shows all of them. */
const fewValues = 5;
/** A field with more values shows only those with at least this share, and this count. */
const [leastShare, leastCount] = [0.02, 3];
const varies = '…';

export interface EndedCall {
  readonly name: string;
  readonly id: number;
  readonly kind: 'returned' | 'threw';
  /** The return value, or the message of the error. */
  readonly value: unknown;
  /** True if the call has asked for a lock, and has ended without it. */
  readonly hasGivenUp: boolean;
}

export interface SampledCall extends Omit<EndedCall, 'value'> {
  /** The masked values by their path, such as `body.status`. The path of a plain value is empty. */
  readonly fields: readonly (readonly [path: string, text: string])[];
}

export interface SampledCalls {
  /** Number of calls from which the sample was drawn. */
  readonly count: number;
  readonly calls: readonly SampledCall[];
}

function parsed(text: string): unknown {
  try {
    return /^\s*[{[]/.test(text) ? JSON.parse(text) : text;
  } catch {
    return text;
  }
}

/** Lists the plain values in a result. The body of a response can be JSON, and of a list only the length counts. */
function valuesIn(given: unknown, path: string): (readonly [path: string, value: unknown])[] {
  const value = typeof given === 'string' ? parsed(given) : given;
  if (Array.isArray(value)) return [[`${path}.length`.replace(/^\./, ''), value.length]];
  if (typeof value !== 'object' || value === null) return [[path, value]];
  const fields = Object.entries(value).sort(([a], [b]) => a.localeCompare(b));
  return fields.slice(0, mostFields).flatMap(([name, one]) => valuesIn(one, path === '' ? name : `${path}.${name}`));
}

/** Keeps a uniform random sample of the calls, so that most calls cost only one random number. */
export class ResultSample {
  #count = 0;
  readonly #calls: EndedCall[] = [];

  constructor(private readonly random: Random) {}

  add(call: EndedCall): void {
    this.#count += 1;
    const at = this.#count <= sampleSize ? this.#count - 1 : Math.floor(this.random() * this.#count);
    if (at < sampleSize) this.#calls[at] = { ...call, value: plainData(call.value) };
  }

  /** Masks the secrets here, because only the app's own process has the variables that it has loaded. */
  finish(): SampledCalls {
    const env = { ...process.env };
    const masked = (text: string): string => withoutTokens(hideSecrets(text, env));
    const textOf = (value: unknown): string => JSON.stringify(typeof value === 'string' ? masked(value) : value);
    const calls = this.#calls.map(({ value, ...call }) => ({
      ...call,
      fields: valuesIn(value, '')
        .slice(0, mostFields)
        .map(([path, one]) => [masked(path), maskIfSecret(path, textOf(one))] as const),
    }));
    return { count: this.#count, calls };
  }
}

/** Replaces the numbers within a string. A number, or a string that is one, can be a status, so it stays. */
const patternOf = (text: string): string => (/^"?-?[\d.]+"?$/.test(text) ? text : text.replace(/\d+/g, 'N'));

interface FieldValues {
  readonly counts: Map<string, number>;
  /** The same counts by `patternOf`. */
  readonly patterns: Map<string, number>;
  total: number;
  isAlwaysId: boolean;
}

function valuesByField(calls: readonly SampledCall[]): ReadonlyMap<string, FieldValues> {
  const all = new Map<string, FieldValues>();
  for (const { name, id, fields } of calls)
    for (const [path, text] of fields) {
      const values = all.getOrInsertComputed(`${name} ${path}`, () => ({
        counts: new Map(),
        patterns: new Map(),
        total: 0,
        isAlwaysId: true,
      }));
      values.counts.set(text, (values.counts.get(text) ?? 0) + 1);
      values.patterns.set(patternOf(text), (values.patterns.get(patternOf(text)) ?? 0) + 1);
      values.total += 1;
      values.isAlwaysId &&= text === String(id);
    }
  return all;
}

/** Returns a value as the report shows it, so that results which differ only in an ID or a time count as one. */
function shownValue(text: string, values: FieldValues | undefined): string {
  if (values === undefined || values.counts.size <= fewValues) return text;
  const { patterns, total, isAlwaysId } = values;
  const count = patterns.get(patternOf(text)) ?? 0;
  return !isAlwaysId && count >= Math.max(leastCount, leastShare * total) ? patternOf(text) : varies;
}

function resultText(call: SampledCall, values: ReadonlyMap<string, FieldValues>): string {
  const shown = call.fields.map(([path, text]) => {
    const value = shownValue(text, values.get(`${call.name} ${path}`));
    return path === '' ? value : `${path}: ${value}`;
  });
  const value = call.fields[0]?.[0] === '' ? shown[0] : `{${shown.join(', ')}}`;
  return `${call.kind === 'threw' ? 'throws ' : ''}${value}${call.hasGivenUp ? ' without the lock' : ''}`;
}

/** @param hasNames True if the file has several calls, so that each result needs the name of its call. */
export function frequentResults(samples: readonly SampledCalls[], hasNames: boolean): CallResults {
  const calls = samples.flatMap((sample) => sample.calls);
  const total = sum(samples, ({ count }) => count);
  const values = valuesByField(calls);
  const ratios = new Map<string, number>();
  for (const sample of samples)
    for (const call of sample.calls) {
      const text = `${hasNames ? `${call.name}: ` : ''}${resultText(call, values)}`;
      ratios.set(text, (ratios.get(text) ?? 0) + sample.count / sample.calls.length / total);
    }
  const frequent = [...ratios].sort(([, a], [, b]) => b - a).slice(0, mostResults);
  return { sampled: calls.length, frequent: frequent.map(([text, ratio]) => ({ text, ratio: Math.min(1, ratio) })) };
}
