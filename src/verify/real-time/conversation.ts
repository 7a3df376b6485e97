/** Splits the traffic of one connection into requests and replies. Bytes are stored as latin1 strings. */
import { isGreeting } from '../virtual-time/command-kinds.js';
import type { KnownScripts } from '../virtual-time/known-scripts.js';
import { refusal } from '../virtual-time/network.js';
import { endOfReply } from '../../backends/redis/redis-wire.js';
import { readRequests, request, type Commands } from '../virtual-time/resp.js';

export interface Sent {
  /** The raw bytes to forward to the server. */
  readonly bytes: string;
  /** The parsed commands. Empty for connection setup, where no faults are injected. */
  readonly commands: Commands;
  readonly replies: number;
  /** A replacement request that makes the server reply with errors. Null if error injection is not allowed here. */
  readonly refused: string | null;
}

export interface Answer {
  /** The reply in the Redis protocol. Replies of other servers are converted to this format. */
  readonly text: string;
  readonly isInTransaction?: boolean;
}

export interface Conversation {
  /** Takes bytes from the client, and returns the requests that are complete now. */
  sent(chunk: string): readonly Sent[];
  /**
   * Takes bytes from the server, and returns the replies that are complete now.
   * @param awaited Number of replies that are still outstanding.
   */
  answered(chunk: string, awaited: number): readonly Answer[];
}

const refusedCommand = request('EVAL', 'return redis.error_reply(ARGV[1])', 0, refusal.slice(1, -2));

export class RedisConversation implements Conversation {
  #unread = '';
  #unanswered = '';

  /** @param scripts Returns the cached Lua scripts after a simulated SCRIPT FLUSH. Returns null before any flush. */
  constructor(private readonly scripts: () => KnownScripts | null) {}

  sent(chunk: string): readonly Sent[] {
    const arrived = this.#unread + chunk;
    const parsed = parse(arrived);
    this.#unread = parsed === null ? '' : arrived.slice(parsed.bytes);
    if (parsed === null)
      return [{ bytes: arrived, commands: [[/^[\w.]*/.exec(arrived)![0] || 'a request']], replies: 1, refused: null }];
    const { commands } = parsed;
    if (commands.length === 0) return [];
    const { scripts } = this;
    return [
      {
        // This is a getter, because a simulated SCRIPT FLUSH can change the bytes before they are forwarded.
        get bytes() {
          const known = scripts();
          return known === null
            ? arrived.slice(0, parsed.bytes)
            : commands.map((words) => request(...known.translate(words))).join('');
        },
        commands: commands.every(isGreeting) ? [] : commands,
        replies: commands.length,
        refused: refusedCommand.repeat(commands.length),
      },
    ];
  }

  answered(chunk: string, awaited: number): readonly Answer[] {
    const answers: Answer[] = [];
    let rest = this.#unanswered + chunk;
    for (let end; answers.length < awaited && rest !== '' && (end = endOfReply(rest, 0)) >= 0; rest = rest.slice(end))
      answers.push({ text: rest.slice(0, end) });
    // Discard leftover bytes if no reply is outstanding. They are pub/sub messages.
    this.#unanswered = answers.length < awaited ? rest : '';
    return answers;
  }
}

/** Parses Redis requests. Returns null if they are not in RESP format, for example inline commands. */
function parse(bytes: string): ReturnType<typeof readRequests> | null {
  try {
    return readRequests(bytes);
  } catch {
    return null;
  }
}
