/** Collects all wrong options, so that one error message can list them together. */
import { LockbenchError } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { nearest } from '../user-code/plugins.js';

/** Matches a number with a comma instead of a decimal point, such as `1,5s`, `kill@1,5s` or `jain>0,9`. */
const decimalComma = /(?:(?:^|[@+])\d+,\d+ ?[a-zµμ]+|[<>=] ?\d+,\d+.*)$/;

export class Problems {
  readonly #list: string[] = [];
  /**
   * The user's invalid values, by option name. They are kept for error messages, because validation replaces them with
   * defaults.
   */
  readonly #replaced = new Map<string, string>();

  replace(option: string, received: string, expected: string): void {
    this.#replaced.set(option, received);
    this.add(option, received, expected);
  }

  add(option: string, received: string, expected: string): void {
    const value = this.#replaced.get(option) ?? received;
    const corrected = value.replace(decimalComma, (number) => number.replace(',', '.'));
    const advice = corrected === value ? '' : `. Did you mean ${corrected}?`;
    this.#report(`${option}: got ${JSON.stringify(value)}, expected ${expected}${advice}`);
  }

  /**
   * Reports a value that is valid, but conflicts with the other options.
   * @param reason Completes the sentence "cannot use ..., because"
   * @param strategy The lock that does not support the value, if other locks do
   */
  refuse(option: string, received: string, reason: string, strategy?: string): void {
    const setting = settingText(option, this.#replaced.get(option) ?? received);
    this.#report(`cannot use ${setting}${strategy === undefined ? '' : ` with ${strategy}`}, because ${reason}`);
  }

  /**
   * Reports an unknown name, and suggests similar ones.
   * @param missing The start of the sentence, such as "there is no strategy"
   */
  unknown(option: string, received: string, missing: string, known: readonly string[]): void {
    const similar = nearest(received, known);
    const names = known.length > 0 ? ` Use one of ${known.join(', ')}.` : '';
    const advice = similar.length > 0 ? ` Did you mean ${similar.join(' or ')}?` : names;
    this.#report(`${option}: ${missing} ${JSON.stringify(received)}.${advice}`);
  }

  /** Returns the entry of `known` with this name. If there is none, reports the unknown name and returns undefined. */
  find<T extends { readonly name: string }>(
    option: string,
    name: string,
    what: string,
    known: readonly T[],
  ): T | undefined {
    const found = known.find((one) => one.name === name);
    if (found === undefined)
      this.unknown(
        option,
        name,
        `there is no ${what}`,
        known.map((one) => one.name),
      );
    return found;
  }

  #report(problem: string): void {
    if (!this.#list.includes(problem)) this.#list.push(problem);
  }

  /**
   * Throws one error that lists all collected problems. Does nothing if there are none.
   * @param hints Further advice for the user, one sentence each
   */
  throwIfAny(hints: readonly string[] = []): void {
    if (this.#list.length === 0) return;
    throw new LockbenchError(
      'BAD_ARGUMENT',
      this.#list.join('\n'),
      [
        ...hints.map((hint) => `${hint}.`),
        `To see the commands and options: ${commandLine('--help')}`,
        `To see the options of each strategy: ${commandLine('list strategies')}`,
      ].join('\n'),
    );
  }
}

/** Returns an option as the user writes it, such as `--fault kill@2s` or `--strategy redlock@client=ioredis`. */
function settingText(option: string, value: string): string {
  if (value === 'true') return option;
  const text = /^[^\s"']+$/.test(value) ? value : JSON.stringify(value);
  return `${option}${option.includes('@') ? '=' : ' '}${text}`;
}
