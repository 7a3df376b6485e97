import type { OptionValue, OptionField, StrategyPlan } from '../contract/index.js';
import type { Problems } from './problems.js';
import { runOptions, type RawOptions, type Option, type RunValues, type TextsField } from './options.js';
import { formatSettingMs, parseDurationMs } from '../base/units.js';
import { addressTexts, envValuesOf } from './env-option.js';

/** The options that the user set, without default values. */
export type GivenOptions = Partial<RunValues> & Pick<StrategyPlan, 'envValues'>;

export const defaultValues = Object.fromEntries(
  Object.entries(runOptions).map(([name, field]) => [
    name,
    field.kind === 'texts' ? texts(field, field.default) : field.default,
  ]),
) as unknown as RunValues;

/**
 * Parses the user's options. A wrong value is reported to `problems` and replaced by the default.
 * @param nameOf Returns the name of an option for error messages
 */
export function readOptions(
  raw: RawOptions,
  problems: Problems,
  nameOf = (option: string): string => `--${option}`,
): GivenOptions {
  const known = Object.keys(runOptions);
  return Object.fromEntries(
    Object.entries(raw).flatMap(([option, value]) => {
      if (value === undefined) return [];
      if (option === 'env')
        return Object.entries({
          env: read(runOptions[option], addressTexts(value), nameOf(option), problems),
          ...envValuesOf(value),
        });
      if (known.includes(option)) return [[option, read(runOptions[option], value, nameOf(option), problems)]];
      problems.unknown(nameOf(option), option, 'there is no option', known);
      return [];
    }),
  );
}

function read(field: Option, value: OptionValue | readonly OptionValue[], name: string, problems: Problems): unknown {
  if (field.kind === 'texts') return texts(field, value);
  if (field.kind === 'text') return String(value);
  const parsed = parseField(field, String(value));
  if ('value' in parsed) return parsed.value;
  problems.replace(name, String(value), parsed.expected);
  return field.default;
}

function texts({ separator }: TextsField, value: OptionValue | readonly OptionValue[]): readonly string[] {
  return [value]
    .flat()
    .flatMap((text) => (separator === undefined ? [String(text)] : String(text).split(separator)))
    .map((text) => text.trim())
    .filter((text) => text !== '');
}

/** Returns whether a value is an empty text, for example because a variable in the user's script is not set. */
export function isBlank(value: unknown): boolean {
  return typeof value === 'string' && value.trim() === '';
}

export type Parsed<T> = { readonly value: T } | { readonly expected: string };

export function parseField(field: OptionField, text: string): Parsed<OptionValue> {
  switch (field.kind) {
    case 'integer':
      return within(
        /^[+-]?\d+$/.test(text) ? Number(text) : NaN,
        field.min,
        field.max,
        `a whole number from ${field.min} to ${field.max}`,
      );
    case 'number':
      return within(
        text.trim() === '' ? NaN : Number(text),
        field.min,
        field.max,
        `a number from ${field.min} to ${field.max}`,
      );
    case 'duration':
      return within(
        parseDurationMs(text) ?? NaN,
        field.minMs,
        field.maxMs,
        `a duration from ${formatSettingMs(field.minMs)} to ${formatSettingMs(field.maxMs)}, such as ${field.minMs > 20 ? '500ms' : '20ms'}, 10s or 2m`,
      );
    case 'boolean':
      return text === 'true' || text === 'false' ? { value: text === 'true' } : { expected: 'true or false' };
    case 'choice': {
      if (field.choices.includes(text)) return { value: text };
      const numbers = field.integers;
      const expected = [
        ...field.choices,
        ...(numbers === undefined ? [] : [`a whole number from ${numbers.min} to ${numbers.max}`]),
      ];
      const value = /^\d+$/.test(text) ? Number(text) : NaN;
      if (numbers !== undefined && value >= numbers.min && value <= numbers.max) return { value: String(value) };
      return { expected: `one of ${expected.join(', ')}` };
    }
  }
}

function within(value: number, min: number, max: number, expected: string): Parsed<number> {
  return value >= min && value <= max ? { value } : { expected };
}

/** Returns the allowed values of an option for the help text, such as `1..99`. */
export function describeField(field: OptionField): string {
  switch (field.kind) {
    case 'integer':
    case 'number':
      return `${field.min}..${field.max}`;
    case 'duration':
      return 'duration';
    case 'boolean':
      return 'true|false';
    case 'choice':
      return [...field.choices, ...(field.integers === undefined ? [] : ['K'])].join('|');
  }
}

export function showDefault(field: { readonly kind: string; readonly default: OptionValue }): string {
  return field.kind === 'duration' ? formatSettingMs(Number(field.default)) : String(field.default);
}
