import { describeServers } from '../../backends/describe-servers.js';
import type { StrategyPlan } from '../../contract/index.js';

/** Names the servers on which a lock was tested. On one server, a Redlock can never split a vote. */
export function testedOnText(servers: Pick<StrategyPlan, 'backend' | 'topology'>): string {
  const { kind, nodes } = servers.topology;
  const text = `Tested on ${describeServers(servers)}`;
  return kind === 'quorum' ? `${text} (--nodes ${nodes}).` : `${text}.`;
}
