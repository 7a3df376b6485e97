/**
 * Test helper that runs benchmarks in virtual time. It uses the normal benchmark code, but every run is deterministic.
 */
import { afterAll, beforeAll, describe } from 'vitest';
import { loadBackend } from '../../backends/open-client.js';
import { listPlugins, loadPlugin, loadStrategy } from '../../user-code/plugins.js';
import { seededRandom } from '../../base/random.js';
import { contextOf, evaluateHistory } from '../checks/shared/run-checks.js';
import type { Check, Evidence, Verdict, Workload } from '../../contract/index.js';
import { openCatalogue, type Catalogue } from '../../plan/catalogue.js';
import type { RawOptions } from '../../plan/options.js';
import { resolvePlan } from '../../plan/resolve.js';
import { parseStrategies } from '../../plan/strategy-text.js';
import type { Conditions } from './conditions.testing.js';
import { ServerLink } from './server-link.js';
import { VirtualClients } from './virtual-clients.testing.js';
import { between, VirtualRun, type Planned, type Recorded } from './virtual-run.testing.js';
import { startVirtualServers, type VirtualServers } from './virtual-servers.js';
import { World } from './world.js';
import { wholeRoundOf } from '../../rules/round-plan.js';

const mostServers = 5;

export interface Outcome extends Recorded {
  readonly verdicts: readonly Verdict[];
}

/**
 * The failed checks by name, each with the first seed that failed. The special name `settles` means that a call such as
 * `acquire` never returned.
 */
export type Findings = ReadonlyMap<string, { readonly seed: number; readonly evidence: readonly Evidence[] }>;

export class VirtualBench {
  readonly #catalogues = new Map<string, Catalogue>();

  private constructor(
    private readonly running: VirtualServers,
    private readonly links: readonly ServerLink[],
    private readonly checks: readonly Check[],
  ) {}

  static async open(): Promise<VirtualBench> {
    const running = await startVirtualServers(mostServers);
    const links = await Promise.all(running.servers.map((server) => ServerLink.open(server)));
    return new VirtualBench(running, links, await listPlugins<Check>('check'));
  }

  async close(): Promise<void> {
    for (const link of this.links) link.close();
    await this.running.close();
  }

  /** Runs a benchmark with a lock under the given conditions, and evaluates it. */
  async run(strategy: string, conditions: Conditions, seed: number): Promise<Outcome> {
    const random = seededRandom(seed, conditions.name);
    const hold = `${Math.round(between(conditions.holdMs, random))}ms`;
    const planned = await this.#plan({ ...conditions.options, hold, strategy }, seed);
    const { plan } = planned;
    const { harm } = await loadPlugin<Workload>('workload', plan.workload);
    const world = new World(this.links);
    try {
      world.reset(random);
      const recorded = await new VirtualRun(world, planned, conditions).toEnd();
      const context = { ...contextOf(wholeRoundOf(plan), planned.strategy, harm, []), holdMs: null };
      const evaluate = (check: Check): readonly Verdict[] =>
        evaluateHistory([check], check.name === 'fencing-order' ? recorded.withTokens : recorded.history, context);
      return { ...recorded, verdicts: this.checks.flatMap(evaluate) };
    } finally {
      world.close();
    }
  }

  /** Runs the benchmark once for each seed from 1 to `seeds`. Stops early if the check named in `until` fails. */
  async sweep(strategy: string, conditions: Conditions, seeds: number, until = ''): Promise<Findings> {
    const found = new Map<string, { readonly seed: number; readonly evidence: readonly Evidence[] }>();
    for (let seed = 1; seed <= seeds && !found.has(until); seed += 1) {
      const { verdicts, isSettled } = await this.run(strategy, conditions, seed);
      if (!isSettled && !found.has('settles')) found.set('settles', { seed, evidence: [] });
      for (const { check, verdict, evidence } of verdicts)
        if (verdict === 'fail' && !found.has(check)) found.set(check, { seed, evidence });
    }
    return found;
  }

  /** Connects clients that the test controls itself. Close them before the next run. */
  async connect(options: RawOptions, seed = 1): Promise<VirtualClients> {
    const planned = await this.#plan(options, seed);
    const world = new World(this.links);
    world.reset(seededRandom(seed, 'clients'));
    return VirtualClients.connect(world, planned);
  }

  /** Resolves the options. Also loads the plug-ins now, because a module must not be loaded while timers are faked. */
  async #plan(raw: RawOptions, seed: number): Promise<Planned> {
    const options: RawOptions = { warmup: '0', isolate: 'thread', ...raw };
    const catalogue = await this.#catalogueFor(options);
    const [first] = parseStrategies([String(options['strategy'])]);
    const { topology } =
      catalogue.files.get(first!.name)?.strategy ?? catalogue.strategies.find(({ name }) => name === first!.name)!;
    const { nodes, ...others } = options;
    // Pass the option `nodes` only to quorum locks. Other locks reject it.
    const plan = resolvePlan(topology === 'quorum' ? { ...others, nodes } : others, catalogue, seed);
    const strategy = plan.strategies[0]!;
    await Promise.all([
      loadBackend(strategy),
      loadPlugin('load shape', plan.load),
      loadPlugin('workload', plan.workload),
    ]);
    return { plan, strategy, design: await loadStrategy(strategy) };
  }

  async #catalogueFor(options: RawOptions): Promise<Catalogue> {
    const { strategy, nodes } = options;
    const name = JSON.stringify([strategy, nodes]);
    const known = this.#catalogues.get(name) ?? (await openCatalogue(options));
    this.#catalogues.set(name, known);
    return known;
  }
}

/**
 * Like `describe`, but starts Redis servers with a simulated clock before the tests, and stops them afterwards. Call
 * `bench` only inside a test or a hook.
 */
export function inVirtualTime(title: string, tests: (bench: () => VirtualBench) => void): void {
  describe(title, () => {
    let bench: VirtualBench | null = null;
    beforeAll(async () => {
      bench = await VirtualBench.open();
    });
    afterAll(() => bench?.close());
    tests(() => bench!);
  });
}
