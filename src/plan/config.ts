/**
 * Parses the configuration file of `bench ci`. Each section is a command with its options. For example, `{ "run": {
 * "strategy": "redlock" } }` runs `bench --strategy redlock`.
 */
import { LockbenchError, type OptionValue } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { nearest } from '../user-code/plugins.js';
import { optionsOf } from './command-options.js';
import type { Option, RawOptions } from './options.js';
import { parseJson } from './parse-json.js';
import { isBlank } from './read-options.js';

const mostKilobytes = 256;
const mostSteps = 200;
/** An error message lists this many problems, and counts the others. */
const mostProblems = 20;

export const configSections = ['run', 'conform', 'compare'] as const;
export type ConfigSection = (typeof configSections)[number];

export function fieldsOf(section: ConfigSection): Readonly<Record<string, Option>> {
  return Object.fromEntries(Object.entries(optionsOf(section)).filter(([, option]) => option.isInConfigFile !== false));
}

/** Returns whether an option accepts a list of values in the configuration file. The benchmark runs once per value. */
export function canVary(section: ConfigSection, { severalValues }: Option): boolean {
  return section === 'run' && severalValues !== undefined;
}

/** Returns the other spelling that the file accepts for an option, such as `keyPrefix` for `key-prefix`. */
export const camelCase = (name: string): string => name.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase());

export interface ConfigStep {
  readonly section: ConfigSection;
  readonly title: string;
  readonly options: RawOptions;
}

/** Returns the steps of a configuration file. If the file has errors, throws one error that lists all of them. */
export function parseConfig(text: string, file: string): readonly ConfigStep[] {
  const problems: string[] = [];
  const root = parseRoot(text, file);
  const steps: ConfigStep[] = [];
  for (const [key, value] of Object.entries(root)) {
    if (key === '$schema') continue;
    if (!isSection(key)) problems.push(unknown(key, 'section', [...configSections]));
    else steps.push(...stepsOf(key, value, problems));
  }
  if (problems.length === 0 && steps.length === 0)
    problems.push(`the file defines no steps. Add at least one of these sections: ${configSections.join(', ')}`);
  if (problems.length === 0) return steps;
  const others = problems.splice(mostProblems).length;
  if (others > 0) problems.push(`and ${others.toLocaleString('en')} more problems`);
  throw new LockbenchError(
    'BAD_PLAN',
    problems.map((problem) => `${file}: ${problem}`).join('\n'),
    `The options have the same names as on the command line. To see them: ${commandLine('COMMAND --help')}`,
  );
}

function parseRoot(text: string, file: string): Record<string, unknown> {
  const tooLarge = (why: string): LockbenchError =>
    new LockbenchError('BAD_PLAN', `${file} ${why}`, 'Split it into several files, and choose one with --config.');
  if (Buffer.byteLength(text) > mostKilobytes * 1024) throw tooLarge(`is larger than the limit of ${mostKilobytes} KB`);
  const value = parseJson(text, file);
  if (!isObject(value))
    throw new LockbenchError(
      'BAD_PLAN',
      `${file} must contain a JSON object`,
      `Example: { "run": { "strategy": "redlock" } }`,
    );
  const steps = configSections.flatMap((section) => value[section] ?? []).length;
  if (steps > mostSteps) throw tooLarge(`has ${steps.toLocaleString('en')} steps, but the limit is ${mostSteps}`);
  return value;
}

function stepsOf(section: ConfigSection, value: unknown, problems: string[]): ConfigStep[] {
  const list = Array.isArray(value) ? (value as unknown[]) : [value];
  return list.map((one, i) => {
    const place = list.length === 1 ? section : `${section} ${i + 1} of ${list.length}`;
    if (!isObject(one)) {
      problems.push(`${place}: got ${JSON.stringify(one)}, expected a JSON object with options`);
      return { section, title: place, options: {} };
    }
    const { name, ...given } = one;
    if (name !== undefined && (typeof name !== 'string' || isBlank(name)))
      problems.push(`${place}: name: got ${JSON.stringify(name)}, expected a string that is not empty`);
    const title = typeof name === 'string' ? `${section}: ${name}` : place;
    return { section, title, options: parseOptions(section, place, given, problems) };
  });
}

function parseOptions(
  section: ConfigSection,
  place: string,
  given: Readonly<Record<string, unknown>>,
  problems: string[],
): ConfigStep['options'] {
  const fields = fieldsOf(section);
  const options: Record<string, RawOptions[string]> = {};
  for (const [typed, value] of Object.entries(given)) {
    const option = Object.keys(fields).find((name) => name === typed || camelCase(name) === typed);
    if (option === undefined) {
      // The search for a similar name is slow, so it is left out for a problem that is only counted.
      const known = problems.length < mostProblems ? ['name', ...Object.keys(fields)] : [];
      problems.push(`${place}: ${unknown(typed, 'option', known)}`);
      continue;
    }
    if (option !== typed && Object.hasOwn(given, option))
      problems.push(`${place}: ${typed} and ${option} are the same option. Remove one of them`);
    const { kind, severalValues } = fields[option];
    if (canVary(section, fields[option]) && isListOfValues(value) && !value.some(isBlank)) {
      options[option] = severalValues === 'repeated' ? value : value.map((one) => withUnit(kind, one)).join(',');
      continue;
    }
    const expected = expectedOf(kind, value);
    if (expected !== null) problems.push(`${place}: ${option}: got ${JSON.stringify(value)}, expected ${expected}`);
    // Leave out an option with the value false, because false is the default.
    else if (kind !== 'boolean' || value !== false) options[option] = value as RawOptions[string];
  }
  return options;
}

/**
 * Returns null if the value has the right type. Otherwise, returns the name of the expected type for an error message.
 */
function expectedOf(kind: string, value: unknown): string | null {
  if ([value].flat().some(isBlank)) return 'a value that is not empty';
  if (kind === 'texts') return isPlain(value) || isListOfValues(value) ? null : 'a string, or a list of strings';
  if (!isPlain(value)) return 'a string, a number, true or false';
  return kind === 'boolean' && typeof value !== 'boolean' ? 'true or false' : null;
}

/** Appends "ms" to a duration that is a plain number, so that a list such as `[500, "2s"]` has a unit on each value. */
function withUnit(kind: string, value: OptionValue): OptionValue {
  return kind === 'duration' && typeof value === 'number' ? `${value}ms` : value;
}

function isPlain(value: unknown): value is OptionValue {
  return ['string', 'number', 'boolean'].includes(typeof value);
}

function isListOfValues(value: unknown): value is readonly OptionValue[] {
  return Array.isArray(value) && value.length > 0 && value.every(isPlain);
}

function unknown(name: string, what: string, known: readonly string[]): string {
  const similar = nearest(name, known);
  const advice = similar.length > 0 ? `Did you mean ${similar.join(' or ')}?` : `Use one of ${known.join(', ')}`;
  return `there is no ${what} ${JSON.stringify(name)}. ${advice}`;
}

function isSection(key: string): key is ConfigSection {
  return (configSections as readonly string[]).includes(key);
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
