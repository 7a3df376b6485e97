/** The steps of a benchmark that differ between a lock and the calls of an app. */
import type { CallsRun, StrategyPlan } from '../../contract/index.js';
import type { GuardFolder } from '../../user-code/guard/guard-folder.js';
import type { ServerHosts } from '../../backends/open-servers.js';
import type { Contestant } from './by-turns.js';
import type { BenchmarkContext } from './round-spec.js';
import { type ServersInUse } from './servers-in-use.js';
import { describeServers } from '../../backends/describe-servers.js';

export interface Subject {
  readonly noun: 'lock' | 'app';
  /** True if a run without a lock can show that the checks work. */
  readonly hasControl: boolean;
  /** True if keys that stay on the servers are a finding. An app keeps its data there. */
  readonly countsKeysLeft: boolean;
  /** Returns text such as "starting 5 independent Redis servers". Empty if no servers are needed. */
  serversText(strategies: readonly StrategyPlan[], hosts: ServerHosts): string;
  /** Returns what the workers need besides their plan. */
  prepare(contestant: Contestant, servers: ServersInUse): Promise<{ readonly callsRun?: CallsRun }>;
  /** Undoes `prepare`. */
  close(): void;
}

const lock: Subject = {
  noun: 'lock',
  hasControl: true,
  countsKeysLeft: true,
  serversText(strategies, hosts) {
    const used = strategies.filter(({ topology }) => topology.kind !== 'none');
    const listed = (verb: string, isExternal: boolean): string[] => {
      const texts = used.filter(({ backend }) => hosts.isExternal(backend) === isExternal).map(describeServers);
      return texts.length === 0 ? [] : [`${verb} ${[...new Set(texts)].join(', ')}`];
    };
    return [...listed('starting', false), ...listed('connecting to', true)].join(', ');
  },
  prepare: async () => ({}),
  close() {},
};

function app({ plan, observer, signal }: BenchmarkContext): Subject {
  let guard: GuardFolder | undefined;
  return {
    noun: 'app',
    hasControl: false,
    countsKeysLeft: false,
    serversText: () => 'starting its servers',
    async prepare({ strategy, servers }, { second }) {
      const endpoints = {
        [strategy.backend]: servers.endpoints[0],
        ...(second && { [second.backend]: second.servers.endpoints[0] }),
      };
      const { GuardFolder } = await import('../../user-code/guard/guard-folder.js');
      guard = new GuardFolder((text) => observer.note(text));
      const { prepareCalls } = await import('../calls/prepare.js');
      return { callsRun: await prepareCalls(strategy, plan, endpoints, guard.path, observer, signal) };
    },
    close: () => guard?.close(),
  };
}

export function subjectOf(context: BenchmarkContext): Subject {
  return context.plan.strategies[0].calls === undefined ? lock : app(context);
}
