/** Splits the bytes of one connection into requests and answers. Texts have one character for each byte (latin1). */
import { isGreeting } from '../virtual-time/command-kinds.js';
import type { KnownScripts } from '../virtual-time/known-scripts.js';
import { refusal } from '../virtual-time/network.js';
import { endOfReply, readRequests, request, type Commands } from '../virtual-time/resp.js';

export interface Sent {
  /** The bytes for the server. */
  readonly bytes: string;
  /** Empty if the bytes are only about the connection, and no step of a story. */
  readonly commands: Commands;
  readonly replies: number;
  /** Bytes that the server answers with errors in place of `bytes`. Null if a server would not refuse this request. */
  readonly refused: string | null;
}

export interface Answer {
  /** In the Redis protocol, also for other servers. */
  readonly text: string;
  readonly isInTransaction?: boolean;
}

export interface Conversation {
  /** Takes bytes from the client, and returns the requests that are complete now. */
  sent(chunk: string): readonly Sent[];
  /** The same for the server. `awaited`: the number of missing replies. */
  answered(chunk: string, awaited: number): readonly Answer[];
}

const refusedCommand = request('EVAL', 'return redis.error_reply(ARGV[1])', 0, refusal.slice(1, -2));

export class RedisConversation implements Conversation {
  #unread = '';
  #unanswered = '';

  /** `scripts` returns the scripts that the client can see, or null if the server has not forgotten any. */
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
        // The fault at this request can make the server forget its scripts.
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
    // Messages of a subscription answer no request.
    this.#unanswered = answers.length < awaited ? rest : '';
    return answers;
  }
}

/** Returns null if the client sends its commands as plain lines. */
function parse(bytes: string): ReturnType<typeof readRequests> | null {
  try {
    return readRequests(bytes);
  } catch {
    return null;
  }
}
