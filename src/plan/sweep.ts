/**
 * Finds options with several values, such as `--contenders 1,16,64`. The run then becomes a sweep, which measures all
 * combinations of these values.
 */
import { LockbenchError, type Settings, type VariedOption } from '../contract/index.js';
import { hasPercentiles } from '../rules/hold.js';
import { hasMixedUnits, mixedUnits } from './missing-units.js';
import { runOptions, type RawOptions } from './options.js';
import { Problems } from './problems.js';
import { parseField } from './read-options.js';
import { optionOfVariable } from '../rules/env-values.js';
import { assignedValues } from './env-option.js';

/** Maximum number of option combinations. Benchmarking more would take days. */
const maxRuns = 1000;

export function variedOptions(given: RawOptions): readonly VariedOption[] {
  return [...variedFlags(given), ...variedVariables(given)];
}

function variedVariables(given: RawOptions): readonly VariedOption[] {
  return [...assignedValues(given['env'])]
    .filter(([, values]) => values.length > 1)
    .map(([variable, values]) => {
      const isNumeric = values.every((value) => Number.isFinite(Number(value)));
      return {
        name: optionOfVariable(variable),
        values: isNumeric ? values.toSorted((a, b) => Number(a) - Number(b)) : values,
      };
    });
}

function variedFlags(given: RawOptions): readonly VariedOption[] {
  return Object.entries(runOptions).flatMap(([name, { kind, severalValues }]) => {
    const value = given[name];
    if (value === undefined || severalValues === undefined || hasPercentiles(String(value))) return [];
    const isRepeated = Array.isArray(value);
    const texts = severalValues === 'repeated' ? [value].flat() : isRepeated ? [] : String(value).split(',');
    const values = [...new Set(texts.map((text) => String(text).trim()))];
    if (kind === 'duration' && hasMixedUnits(values)) {
      const problems = new Problems();
      problems.add(`--${name}`, String(value), mixedUnits);
      problems.throwIfAny();
    }
    return values.length < 2 ? [] : [{ name, values: sorted(name, values) }];
  });
}

/** Sorts numbers and durations. Other values, and values that are not valid, stay in the order of the command line. */
function sorted(name: string, values: readonly string[]): readonly string[] {
  const field = runOptions[name];
  if (field.kind !== 'integer' && field.kind !== 'number' && field.kind !== 'duration') return values;
  const numbers = new Map(
    values.map((text) => {
      const parsed = parseField(field, text);
      return [text, 'value' in parsed ? Number(parsed.value) : NaN];
    }),
  );
  if ([...numbers.values()].some(Number.isNaN)) return values;
  return [...values].sort((a, b) => numbers.get(a)! - numbers.get(b)!);
}

/** Returns all combinations of the values. */
export function combinationsOf(options: readonly VariedOption[]): readonly Settings[] {
  const count = options.reduce((product, { values }) => product * values.length, 1);
  if (count > maxRuns)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `these options have ${count.toLocaleString('en')} combinations, but a parameter sweep can have at most ${maxRuns.toLocaleString('en')} runs`,
      'Use fewer values.',
    );
  return options.reduce<readonly Settings[]>(
    (combinations, { name, values }) =>
      combinations.flatMap((settings) => values.map((value) => ({ ...settings, [name]: value }))),
    [{}],
  );
}
