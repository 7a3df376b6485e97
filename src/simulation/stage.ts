/** A Redis server in virtual time, and the processes that play stories with it. */
import { RequestChild } from '../base/child-process.js';
import { serverVariables } from '../base/server-variables.js';
import type { PaymentChoice, PaymentStory, Story, StrategyPlan, Trouble } from '../contract/index.js';
import type { StoryRequest } from './player.js';
import type { LockFacts, PlayerAnswer, PlayerRequest, PlayerSetup } from './player-main.js';
import { onSharedCore } from './shared-core.js';
import { startVirtualServers, type VirtualServers } from './virtual-servers.js';
import { virtualUrls } from './world.js';

const openLimitMs = 20_000;
const playLimitMs = 60_000;

export class Player {
  constructor(
    private readonly process: RequestChild<PlayerRequest, PlayerAnswer>,
    readonly facts: LockFacts,
  ) {}

  /** Plays stories until the lock breaks. */
  search(first: number, count: number): Promise<Extract<PlayerAnswer, { readonly kind: 'searched' }>> {
    return this.process.ask({ kind: 'search', first, count }, playLimitMs, 'searched');
  }

  /** Returns the shortest story with the same mistake. Null if there is no mistake in the story. */
  async shorten(number: number): Promise<StoryRequest | null> {
    return (await this.process.ask({ kind: 'shorten', number }, playLimitMs, 'shortened')).request;
  }

  /** Plays one story, and returns everything that happened in it. */
  async tell(request: StoryRequest): Promise<Story> {
    return (await this.process.ask({ kind: 'tell', request }, playLimitMs, 'told')).story;
  }

  /** Plays a story in which two workers want to collect the same bill. */
  async pay(choice: PaymentChoice): Promise<PaymentStory> {
    return (await this.process.ask({ kind: 'pay', choice }, playLimitMs, 'paid')).story;
  }

  /** Returns how many commands the clients of all stories so far have sent to the servers. */
  async countCommands(): Promise<number> {
    return (await this.process.ask({ kind: 'count' }, playLimitMs, 'counted')).commands;
  }
}

export class Stage {
  private constructor(
    private readonly running: VirtualServers,
    private readonly setup: PlayerSetup,
    private readonly variables: NodeJS.ProcessEnv,
  ) {}

  static async open(strategy: StrategyPlan, troubles: readonly Trouble[]): Promise<Stage> {
    const { topology } = strategy;
    // A replica is a server of its own, because the simulation repeats the changes there by itself.
    const nodes = topology.nodes + topology.replicas;
    const running = await startVirtualServers(nodes);
    const variables = serverVariables(strategy.env ?? [], topology, virtualUrls(nodes));
    return new Stage(running, { strategy, servers: running.servers, troubles }, variables);
  }

  get redisVersion(): string {
    return this.running.redisVersion;
  }

  /** Starts a new process that plays stories, and ends it after `use`. */
  async withPlayer<T>(signal: AbortSignal, use: (player: Player) => Promise<T>): Promise<T> {
    const main = new URL('./player-main.js', import.meta.url);
    // Stories have no TLS, and Node.js would read all certificates at its start.
    const env = { ...process.env, ...this.variables, TZ: 'UTC', NODE_EXTRA_CA_CERTS: '' };
    const child = new RequestChild<PlayerRequest, PlayerAnswer>('the simulation', main, { env, quiet: true });
    const kill = (): void => void child.kill();
    signal.addEventListener('abort', kill);
    try {
      signal.throwIfAborted();
      const { facts } = await child.ask({ kind: 'open', setup: this.setup }, openLimitMs, 'opened');
      return await onSharedCore([child.pid, ...this.running.pids], () => use(new Player(child, facts)));
    } finally {
      signal.removeEventListener('abort', kill);
      await child.kill();
    }
  }

  close(): Promise<void> {
    return this.running.close();
  }
}
