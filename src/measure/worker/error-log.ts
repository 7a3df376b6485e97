/** Records the errors of one worker in one round, for the report's table of errors. */
import { inspect } from 'node:util';
import { benchmarkRenderer, type Render } from '../../base/outside-data.js';
import type { ErrorTable, Failure, NodeFailure } from '../../contract/index.js';
import { placeIn, placeText } from '../../user-code/user-code.js';
import { ErrorKinds, kindOfCommands, mergeErrorTables } from '../record/error-kinds.js';
import { programmingErrors } from './error-causes.js';

/** Describes any thrown value, even one that cannot be converted to a string. */
export function textOf(error: unknown): string {
  if (error instanceof AggregateError && error.message === '' && error.errors.length > 0)
    return `${error.name}: ${textOf(error.errors[0])}`;
  if (error instanceof Error) return error.message === '' ? error.name : `${error.name}: ${error.message}`;
  return typeof error === 'string' ? error : inspect(error, { breakLength: Infinity, depth: 1 });
}

export class ErrorLog {
  readonly #kinds = new ErrorKinds();
  readonly #logLines = new ErrorKinds();
  readonly #render: Render;

  constructor(keyPrefix: string, durationsMs: readonly number[] = []) {
    this.#render = benchmarkRenderer(keyPrefix, durationsMs);
  }

  thrown(during: string | null, error: unknown, source: 'thrown' | 'unhandled' = 'thrown'): void {
    const place = placeIn(error);
    const message = this.#render('error', textOf(error));
    const programmingError = programmingErrors.find((name) => error instanceof Error && error.name === name);
    this.#kinds.add({
      count: 1,
      source,
      during,
      message,
      ...(place !== null && { place: placeText(place) }),
      ...(programmingError && { programmingError }),
    });
  }

  failed(during: string, failure: Pick<Failure, 'message' | 'cause'> & { readonly code: string }): void {
    const { code, message, cause } = failure;
    if (cause !== undefined) return this.thrown(during, cause);
    this.#kinds.add({ count: 1, source: 'failed', during, code, message: this.#render('error', message) });
  }

  /** Records an error reply to a command of an application's call. */
  reply(during: string, message: string): void {
    this.#kinds.add({ count: 1, source: 'reply', during, message: this.#render('error', message) });
  }

  /** Records what the user's code wrote to stderr. Skips indented lines and braces, such as those of a stack trace. */
  logged(text: string): void {
    for (const line of text.split('\n'))
      if (/^[^\s}\])]/.test(line))
        this.#logLines.add({ count: 1, source: 'thrown', during: null, message: this.#render('error', line) });
  }

  /** @param failedCommands The commands that got an error reply or none, with one entry for each kind of message. */
  table(failedCommands: readonly NodeFailure[] = []): ErrorTable {
    const kinds = failedCommands
      .map(kindOfCommands)
      .map((kind) => ({ ...kind, message: this.#render('error', kind.message) }));
    return mergeErrorTables([this.#kinds.table(), { kinds, otherCount: 0 }]);
  }

  logLines(): ErrorTable {
    return this.#logLines.table();
  }
}

/** The log of the round that this thread is running. A lock's session and the console outlive a round. */
export const currentErrors = { log: new ErrorLog('') };
