/** Puts a story into sentences and a drawing. A search plays its stories without a narrator, because this takes time. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { hideSecrets } from '../base/passwords.js';
import type { OverlapCause, Scene, SceneBar, StoryEvent } from '../contract/index.js';
import type { LockState } from './lock-state.js';
import { isSetup } from './command-kinds.js';
import type { Network, SentCommand } from './network.js';
import { SceneRecorder, type OpenBar } from './scene-recorder.js';
import type { Sender } from './sim-socket.js';
import { serversText } from './troubles.js';
import type { SimProcess, VirtualTime } from './virtual-time.js';

const shownAfterMs = 25;
const maxCommandLength = 80;

/** Name of the client whose code is running. */
const running = new AsyncLocalStorage<string>();

export interface Client {
  readonly name: string;
  readonly process: SimProcess;
  /** True while the client acquires or releases the lock. */
  isInLockCode: boolean;
}

export interface NarratorSetup {
  readonly time: VirtualTime;
  readonly clients: readonly Client[];
  readonly state: LockState;
  readonly hasReplicas: boolean;
  /** Returns the line of the user's file in a stack trace. Null if there is none. */
  lineOf(error: Error): number | null;
}

export class Narrator {
  readonly events: StoryEvent[] = [];
  /** The reason why a client got the lock while another one had it. Null if it is unknown. */
  cause: OverlapCause | null = null;
  /** The cause if another client gets the lock now. */
  #danger: OverlapCause | null = null;
  readonly #scene: SceneRecorder;
  /** The process that has changed the lock on each server last. */
  readonly #changedBy = new Map<number, SimProcess>();
  /** The code that has started the timer whose callback is running. Null if there is none. */
  #timerStarter: Sender | null = null;
  #hasEnded = false;

  constructor(private readonly setup: NarratorSetup) {
    const { time, clients, state, hasReplicas } = setup;
    const lanes = [
      ...clients.map(({ name }) => ({ name, kind: 'client' as const })),
      ...state.servers.map(({ number }) => ({
        name: hasReplicas ? 'primary' : state.servers.length === 1 ? 'Redis' : `server ${number}`,
        kind: 'server' as const,
      })),
    ];
    this.#scene = new SceneRecorder(time, lanes, state.key);
    for (const server of state.servers)
      server.senderOf = () => {
        const { client, line } = this.#sender();
        return { client: client ?? this.#onlyCaller(), line };
      };
    time.wrapTimer = (run, isImmediate) => {
      // node-redis sends its commands from a `setImmediate`, so they belong to the line that has started it.
      const starter = isImmediate ? this.#sender() : { client: running.getStore() ?? null, line: null };
      return () => {
        this.#timerStarter = starter;
        run();
        this.#timerStarter = null;
      };
    };
  }

  #sender(): Sender {
    const starter = this.#timerStarter;
    const line = this.setup.lineOf(new Error()) ?? starter?.line ?? null;
    // Timers of the Redis client itself, for example to connect again, work for all clients.
    return { client: running.getStore() ?? (line === null ? null : (starter?.client ?? null)), line };
  }

  get drawing(): Omit<Scene, 'steps'> {
    return this.#scene.drawing(shownAfterMs);
  }

  /** Runs the code of a client, so that its commands get its name. */
  follow({ name }: Client, code: () => void): void {
    running.run(name, code);
  }

  tell(text: string, kind: StoryEvent['kind'] = 'client', line: number | null = null): void {
    if (!this.#hasEnded)
      this.events.push({ kind, atMs: Math.round(this.setup.time.nowMs * 10) / 10, text: hideSecrets(text), line });
  }

  /** Tells the last event of the story. */
  conclude(text: string): void {
    this.tell(text);
    this.#hasEnded = true;
  }

  trouble(text: string): void {
    this.tell(text, 'trouble');
    // The trouble has an effect on the servers immediately after this.
    this.setup.time.schedule(0, null, () => {
      for (const server of this.setup.state.servers) this.#look(server, 0);
    });
  }

  bar(kind: SceneBar['kind'], client: Client, untilMs?: number): OpenBar {
    return this.#scene.begin(kind, this.setup.clients.indexOf(client), untilMs);
  }

  /** `holder`: another client that is working with a valid lease. */
  granted({ name, process }: Client, fence: bigint | null, holder: Client | null): void {
    const { state, time } = this.setup;
    if (!this.#hasEnded) this.cause = holder === null ? null : this.#danger;
    this.#danger = state.key === null || state.endMs() > time.nowMs ? 'not-refused' : null;
    const own = state.places().filter((number) => this.#changedBy.get(number) === process);
    const places =
      state.servers.length === 1 || own.length === 0 || holder?.process === process ? '' : ` on ${serversText(own)}`;
    const isGone = state.key !== null && state.places().length === 0;
    const token = fence === null ? '' : ` with token ${fence}`;
    this.tell(`${name} gets the lock${token}${isGone ? ', but its key is already gone' : places}`);
  }

  /** `holder`: the client that is working with a valid lease. */
  sent({ process, words, sender, answer, hasEffect }: SentCommand, server: Network, holder: Client | null): void {
    const { clients, state, time } = this.setup;
    if (!state.servers.includes(server)) return;
    const possible = clients.filter((one) => one.process === process && (sender.client ?? one.name) === one.name);
    const wasStored = this.#scene.isStoredOn(server);
    this.#look(server, Math.max(0, clients.indexOf(possible[0]!)));
    if (hasEffect) this.#changedBy.set(server.number, process);
    if (isSetup(words)) return;
    const names = possible.map(({ name }) => name).join(' or ');
    // With several servers, the same command is sent to all of them.
    if (state.servers.length === 1 && names !== '')
      this.tell(`${names} sends ${commandText(words)} → ${answerText(answer)}`, 'command', sender.line);
    const isDeleted = holder !== null && wasStored && this.#danger === 'not-refused' && state.endMs() <= time.nowMs;
    if (isDeleted) this.#danger = names === holder.name ? 'released-early' : null;
    if (isDeleted && state.servers.length === 1) this.tell(`This deletes the lock of ${holder.name}`);
  }

  /** Some Redis clients send their commands from a timer, which belongs to no client of the story. */
  #onlyCaller(): string | null {
    const { clients, time } = this.setup;
    const callers = clients.filter(({ process, isInLockCode }) => process === time.current && isInLockCode);
    return callers.length === 1 ? callers[0]!.name : null;
  }

  #look(server: Network, by: number): void {
    this.#scene.look(server, this.setup.clients.length + server.number - 1, by);
  }
}

function commandText(words: readonly string[]): string {
  const [name = '', second = '', ...rest] = words.map((word) => Buffer.from(word, 'latin1').toString());
  // The text of a script is long, and its arguments say more.
  const shown = /^EVAL/i.test(name) ? [name, '…', ...rest] : [name, second, ...rest];
  const text = shortTokens(shown.join(' ')).replaceAll(/\s+/g, ' ').trimEnd();
  return text.length > maxCommandLength ? `${text.slice(0, maxCommandLength)}…` : text;
}

function answerText(answer: string): string {
  const [first = '', second = ''] = answer.split('\r\n');
  if (first === '') return 'no answer yet';
  if (first === '$-1' || first === '*-1' || first === '_') return 'nil';
  if (/^[*>]/.test(first)) return `a list of ${first.slice(1)}`;
  return first.startsWith('$') ? shortTokens(second) : first.slice(1);
}

/** A few characters are enough to recognise a token. Some tokens differ only at the end, in a counter. */
function shortTokens(text: string): string {
  return text.replaceAll(/\b(?=\d*[a-f-])([\da-f]{4})[\da-f-]{16,}([\da-f-]{4})/g, '$1…$2');
}
