/** Counts errors by kind. Only a failing operation calls this code, so it costs a successful request nothing. */
import { blended, patternOf } from '../../base/message-patterns.js';
import type { ErrorKind, ErrorTable, NodeFailure } from '../../contract/index.js';
import { isUnanswered } from './counters.js';

const mostKinds = 50;

/** The code of an acquire that failed because too few servers accepted it. */
export const tooFewServers = 'unreachable';

export const noErrors: ErrorTable = { kinds: [], otherCount: 0 };

export class ErrorKinds {
  readonly #kinds = new Map<string, ErrorKind>();
  #otherCount = 0;

  /** @param kind Its message must be rendered already. */
  add(kind: ErrorKind): void {
    const name = [kind.source, kind.during, kind.place, kind.code, patternOf(kind.message)].join('\n');
    const known = this.#kinds.get(name);
    if (known === undefined) {
      if (this.#kinds.size < mostKinds) this.#kinds.set(name, kind);
      else this.#otherCount += kind.count;
      return;
    }
    const servers = known.servers && [...new Set([...known.servers, ...(kind.servers ?? [])])].sort((a, b) => a - b);
    const message = blended(known.message, kind.message);
    this.#kinds.set(name, { ...known, count: known.count + kind.count, message, ...(servers && { servers }) });
  }

  table(): ErrorTable {
    return { kinds: [...this.#kinds.values()].sort((a, b) => b.count - a.count), otherCount: this.#otherCount };
  }
}

export function mergeErrorTables(tables: readonly ErrorTable[]): ErrorTable {
  const merged = new ErrorKinds();
  // The most frequent kinds come first, so that the limit drops only rare ones.
  for (const kind of tables.flatMap(({ kinds }) => kinds).sort((a, b) => b.count - a.count)) merged.add(kind);
  const { kinds, otherCount } = merged.table();
  return { kinds, otherCount: tables.reduce((sum, table) => sum + table.otherCount, otherCount) };
}

const noReplyTexts: Readonly<Record<string, string>> = {
  TIMEOUT: 'a command timed out',
  RESET: 'the connection was lost before a command got its reply',
  DOWN: 'a command was not sent, because the server was not connected',
};

/** Returns the kind of failed commands, whose operation is unknown. */
export function kindOfCommands({ node, code, count, message }: NodeFailure): ErrorKind {
  const source = isUnanswered({ node, code, count }) ? 'no-reply' : 'reply';
  return { count, source, during: null, code, message: message ?? noReplyTexts[code] ?? code, servers: [node] };
}
