import { describeServers } from '../../backends/describe-servers.js';
import type { StrategyPlan } from '../../contract/index.js';

/** Names the servers of a comparison. A user's Redlock gets only one by default, where it can never split a vote. */
export function testedOnText(servers: Pick<StrategyPlan, 'backend' | 'topology'>): string {
  const { kind, nodes } = servers.topology;
  const text = `Tested on ${describeServers(servers)}`;
  if (kind === 'quorum') return `${text} (--nodes ${nodes}).`;
  return kind === 'single' && servers.backend === 'redis' ? `${text}. For a Redlock, pass --nodes.` : `${text}.`;
}
