/** The steps of a benchmark that differ between a lock and the calls of an app. */
import type { CallsRun, StrategyPlan } from '../../contract/index.js';
import type { GuardFolder } from '../../user-code/guard/guard-folder.js';
import type { ServerHosts } from '../../backends/open-servers.js';
import type { BenchmarkContext } from './round-spec.js';
import type { ServersInUse, LockUnderTest } from './servers-in-use.js';
import { describeServers } from '../../backends/describe-servers.js';
import { appSubject, lockSubject, subjectOf, type Subject } from '../../rules/subject.js';

export interface SubjectSteps extends Subject {
  /** Returns text such as "starting 5 independent Redis servers". Empty if no servers are needed. */
  serversText(strategies: readonly StrategyPlan[], hosts: ServerHosts): string;
  /** Returns what the workers need besides their plan. */
  prepare(lockUnderTest: LockUnderTest, servers: ServersInUse): Promise<{ readonly callsRun?: CallsRun }>;
  /** Undoes `prepare`. */
  close(): void;
}

const lock: SubjectSteps = {
  ...lockSubject,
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

function app({ plan, observer, signal }: BenchmarkContext): SubjectSteps {
  let guard: GuardFolder | undefined;
  const earlier = new Map<string, CallsRun>();
  return {
    ...appSubject,
    serversText: () => 'starting its servers',
    async prepare({ strategy, servers }, { second }) {
      const endpoints = {
        [strategy.backend]: servers.endpoints[0],
        ...(second && { [second.backend]: second.servers.endpoints[0] }),
      };
      const { GuardFolder } = await import('../../user-code/guard/guard-folder.js');
      guard = new GuardFolder((text) => observer.note(text));
      const { prepareCalls } = await import('../../apps/load/prepare.js');
      const { label } = strategy;
      const callsRun = await prepareCalls(strategy, plan, endpoints, guard.path, observer, signal, earlier.get(label));
      earlier.set(label, callsRun);
      return { callsRun };
    },
    close: () => guard?.close(),
  };
}

export function stepsOf(context: BenchmarkContext): SubjectSteps {
  return { lock: () => lock, app }[subjectOf(context.plan.strategies[0]).noun](context);
}
