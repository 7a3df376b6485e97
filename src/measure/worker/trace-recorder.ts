/**
 * Records the commands that a strategy sends to Redis, and the answers. Only runs with faults use this recorder,
 * because recording takes time.
 */
import type { Cancel, Command, Failure, RedisConnection, OnReply, RedisNode, Reply } from '../../contract/index.js';
import { nowNs } from '../../base/clock.js';
import { shownName } from '../../base/outside-data.js';
import { TraceRing } from '../record/trace.js';

const maxAnswerLength = 40;

export class TraceRecorder {
  readonly #ring = new TraceRing();
  #latest = { key: '', token: '' };

  constructor(
    private readonly worker: number,
    private readonly keyPrefix: string,
  ) {}

  /** Returns clients for the same Redis servers that also record all commands. */
  wrap(nodes: readonly RedisNode[]): RedisNode[] {
    return nodes.map((node) => {
      const shared = new RecordedConnection(node.shared, node, this);
      return {
        index: node.index,
        shared,
        borrow: async (cancel: Cancel) => {
          const { lane, giveBack } = await node.borrow(cancel);
          return { lane: new RecordedConnection(lane, node, this), giveBack };
        },
        onIncarnation: (listener) => node.onIncarnation(listener),
        subscribe: (channel, onMessage, onState) => node.subscribe(channel, onMessage, onState),
      };
    });
  }

  step(atNs: number, key: string, token: string, what: string): void {
    this.#ring.add({ atNs, worker: this.worker, node: null, key, token, what, answer: null });
  }

  /** Returns the lock token from the most recent Redis command. Returns null if that command did not use `key`. */
  latestToken(key: string): string | null {
    return this.#latest.key === key && this.#latest.token !== '' ? this.#latest.token : null;
  }

  /** Records a command that is sent to Redis. Call the returned function when the answer arrives. */
  sent(
    { index, serverIndex: node = index }: RedisNode,
    command: Command,
  ): (failure: Failure | null, reply: Reply) => void {
    const { key, token } = (this.#latest = this.#keyAndToken(command));
    const step = { worker: this.worker, node, key, token, what: command.script?.name ?? command.name };
    this.#ring.add({ atNs: nowNs(), ...step, answer: null });
    return (failure, reply) =>
      this.#ring.add({ atNs: nowNs(), ...step, answer: failure === null ? formatReply(reply) : failure.code });
  }

  write(file: string): string | null {
    const [tokens, keys] = [new Map([['', '']]), new Map<string, string>()];
    // Each worker writes a file of its own, and a diagram needs a token only to find the steps of one client.
    return this.#ring.write(file, (step) => ({
      ...step,
      key: keys.getOrInsertComputed(step.key, shownName),
      token: tokens.getOrInsert(step.token, `<w${this.worker}.${tokens.size}>`),
    }));
  }

  /**
   * Returns the lock's key and the holder's token from the arguments of a Redis command. The prefix of the key is
   * removed.
   */
  #keyAndToken({ name, args, script }: Command): { readonly key: string; readonly token: string } {
    const keyAt = script === undefined ? 0 : 2;
    const full = String(args[keyAt] ?? '');
    if (!full.startsWith(this.keyPrefix)) return { key: '', token: '' };
    const token = script === undefined ? args[tokenAt[name] ?? args.length] : args[keyAt + Number(args[1])];
    return { key: full.slice(this.keyPrefix.length), token: String(token ?? '') };
  }
}

/** The position of the token in the arguments of commands that take or release a lock. */
const tokenAt: Readonly<Record<string, number>> = { SET: 1, DELIFEQ: 1, DELEX: 2 };

class RecordedConnection implements RedisConnection {
  constructor(
    private readonly lane: RedisConnection,
    private readonly node: RedisNode,
    private readonly recorder: TraceRecorder,
  ) {}

  get connectionNumber(): number {
    return this.lane.connectionNumber;
  }

  get up(): boolean {
    return this.lane.up;
  }

  send(command: Command, timeoutMs: number, tag: number, done: OnReply): void {
    const recordAnswer = this.recorder.sent(this.node, command);
    this.lane.send(command, timeoutMs, tag, (sameTag, failure, reply) => {
      recordAnswer(failure, reply);
      done(sameTag, failure, reply);
    });
  }

  group(commands: readonly Command[], timeoutMs: number, tag: number, done: OnReply): void {
    const recordAnswers = commands.map((command) => this.recorder.sent(this.node, command));
    this.lane.group(commands, timeoutMs, tag, (sameTag, failure, reply) => {
      const replies = failure === null ? (reply as readonly Reply[]) : [];
      recordAnswers.forEach((recordAnswer, i) => recordAnswer(failure, replies[i] ?? null));
      done(sameTag, failure, reply);
    });
  }

  settled(): Promise<void> {
    return this.lane.settled();
  }
}

function formatReply(reply: Reply): string {
  if (reply === null) return 'nil';
  if (typeof reply === 'string' && reply !== 'OK') return '?';
  const text = typeof reply === 'object' ? `[${reply.map(formatReply).join(', ')}]` : String(reply);
  return text.length <= maxAnswerLength ? text : `${text.slice(0, maxAnswerLength - 1)}…`;
}
