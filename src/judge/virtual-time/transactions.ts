/**
 * Keeps the commands of a transaction until its end. The real server then gets all of them at once, so that they use the
 * virtual time of `EXEC`, and no real connection stays in a transaction.
 */
import type { Commands } from './resp.js';
import type { ServerConnection } from './server-connection.js';

const queued = '+QUEUED\r\n';

export class Transactions {
  /** The commands that the server accepts in a transaction, by their name and number of words. */
  readonly #accepted = new Set<string>();

  /** `tryOut`: returns what the server answers to a command in a transaction, without executing it. */
  constructor(private readonly tryOut: (words: readonly string[]) => string) {}

  /** Returns the answer to each command. `send` executes commands, and returns the answer to the last one. */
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
