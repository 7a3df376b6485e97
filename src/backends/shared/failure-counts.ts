import { patternOf } from '../../base/message-patterns.js';
import { shownError } from '../../base/outside-data.js';
import type { Failure, FailureCode, NodeFailure } from '../../contract/index.js';

/** Matches the end of an error message from a Lua script, where Redis adds the position in the script. */
const scriptPlace = / script: [0-9a-f]{40}, on @.*$/;

/** Beyond this number of different messages, a new one is counted with the first message of its code. */
const mostMessages = 50;

/** Counts the failed requests to one server, by reason and by kind of message. */
export class FailureCounts {
  /** Requests without an answer: not connected (DOWN), connection lost (RESET), or no answer in time (TIMEOUT). */
  readonly unanswered = { DOWN: 0, RESET: 0, TIMEOUT: 0 };
  readonly #errors = new Map<string, { readonly code: FailureCode; count: number; readonly message: string }>();

  /** The number of requests that got no answer, or an error. */
  get total(): number {
    let total = this.unanswered.DOWN + this.unanswered.RESET + this.unanswered.TIMEOUT;
    for (const { count } of this.#errors.values()) total += count;
    return total;
  }

  add({ code, message }: Failure): void {
    if (code === 'DOWN' || code === 'RESET' || code === 'TIMEOUT') {
      this.unanswered[code] += 1;
      return;
    }
    // NOSCRIPT means that the server does not know the Lua script yet. It does not count as an error, because the
    // client then sends the whole script.
    if (code === 'NOSCRIPT') return;
    const text = message.replace(scriptPlace, '');
    const name = `${code} ${patternOf(text)}`;
    let known = this.#errors.get(name);
    if (this.#errors.size >= mostMessages) known ??= [...this.#errors.values()].find((one) => one.code === code);
    if (known === undefined) this.#errors.set(name, { code, count: 1, message: shownError(text) });
    else known.count += 1;
  }

  list(node: number): readonly NodeFailure[] {
    const { DOWN, RESET, TIMEOUT } = this.unanswered;
    const unanswered: NodeFailure[] = [
      { node, code: 'DOWN', count: DOWN },
      { node, code: 'RESET', count: RESET },
      { node, code: 'TIMEOUT', count: TIMEOUT },
    ];
    return [
      ...unanswered.filter(({ count }) => count > 0),
      ...[...this.#errors.values()].map((counted) => ({ node, ...counted })),
    ];
  }
}
