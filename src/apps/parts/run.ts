import { persistenceFor } from '../../backends/open-servers.js';
import type { AppServer, CallsRun, Plan, StrategyPlan } from '../../contract/index.js';
import { slotMsOf } from '../../measure/record/request-log.js';
import type { OpenAppSteps } from '../../measure/run/app-steps.js';
import type { EvaluatedRound } from '../../measure/run/lock-rounds.js';
import { roundPlanOf } from '../../rules/round-plan.js';
import { backendsOfApp } from '../../rules/subject.js';
import { GuardFolder } from '../../user-code/guard/guard-folder.js';
import { testApps, withAppTest } from '../load/app-tests.js';
import { callsLoadOf, type LoggedTally } from '../load/figures.js';
import { checkCalls, prepareCalls } from '../load/prepare.js';

const talliesOf = ({ calls }: EvaluatedRound) => (calls?.tallies ?? []) as readonly LoggedTally[];

function serversOf(plan: Plan, strategy: StrategyPlan): readonly AppServer[] {
  return backendsOfApp(strategy).map((backend) => ({
    backend,
    isDelayed: plan.latencyMs.some(Boolean),
    hasFsync: persistenceFor(backend, plan) === 'always',
  }));
}

const openAppSteps: OpenAppSteps = (plan, observer, signal) => {
  let guard: GuardFolder | undefined;
  const earlier = new Map<string, CallsRun>();
  return {
    simulate: (known, beating) => testApps(plan, known, beating, signal),
    async prepare(strategy, endpoints) {
      guard = new GuardFolder((text) => observer.note(text));
      const { label } = strategy;
      const callsRun = await prepareCalls(strategy, plan, endpoints, guard.path, observer, signal, earlier.get(label));
      earlier.set(label, callsRun);
      return callsRun;
    },
    close: () => guard?.close(),
    check: (strategy, tallies: readonly LoggedTally[]) => checkCalls(strategy, tallies, plan.workers, signal),
    figuresOf(strategy, rounds, shown, durationMs) {
      const slotMs = slotMsOf(roundPlanOf(plan, shown.round.measurement, strategy));
      const charted = { points: shown.round.series, tallies: talliesOf(shown), slotMs };
      const figures = callsLoadOf(
        rounds.flatMap(talliesOf),
        durationMs,
        rounds[0].calls?.whyUnlearned ?? null,
        charted,
      );
      return { ...figures, servers: serversOf(plan, strategy) };
    },
    withTest: withAppTest,
  };
};

export default openAppSteps;
