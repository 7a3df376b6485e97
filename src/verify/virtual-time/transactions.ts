/**
 * Buffers the commands of a Redis transaction, and sends them to the real server together with `EXEC`. This way they
 * all run at the virtual time of `EXEC`, and no real connection stays inside a transaction.
 */
import type { Commands } from './resp.js';
import type { ServerConnection } from './server-connection.js';

const queued = '+QUEUED\r\n';

export class Transactions {
  /** Caches which commands the server accepts inside a transaction, by command name and argument count. */
  readonly #accepted = new Set<string>();

  /** @param tryOut Queues a command in a trial transaction, and returns the server's reply. Does not execute it. */
  constructor(private readonly tryOut: (words: readonly string[]) => string) {}

  /**
   * Returns one reply per command, and buffers the commands that belong to a transaction.
   * @param send Executes commands on the real server, and returns the reply to the last one.
   */
  execute(connection: ServerConnection, commands: Commands, send: (commands: Commands) => string): readonly string[] {
    return commands.map((words) => {
      const { transaction } = connection;
      const name = words.length === 1 ? words[0]!.toUpperCase() : '';
      if (transaction === null && name !== 'MULTI') return send([words]);
      if (name === 'EXEC' || name === 'DISCARD' || name === 'RESET') {
        connection.transaction = null;
        return send([...transaction!, words]);
      }
      connection.transaction = [...(transaction ?? []), words];
      return transaction === null ? '+OK\r\n' : this.#answerTo(words);
    });
  }

  #answerTo(words: readonly string[]): string {
    const kind = `${words[0]} ${words.length}`;
    const answer = this.#accepted.has(kind) ? queued : this.tryOut(words);
    if (answer === queued) this.#accepted.add(kind);
    return answer;
  }
}
