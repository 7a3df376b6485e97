import { describeServers } from '../../backends/describe-servers.js';
import type { Environment, TestedOn } from '../../contract/index.js';

/** Returns " in containers" for servers in containers, and otherwise nothing. */
export function placeOf({ isInContainer }: Pick<TestedOn, 'isInContainer'>): string {
  return isInContainer === true ? ' in containers' : '';
}

/** Returns each server program once, such as "Redis 8.0.2" or "Redis 8.0.2 in containers". */
export function serverProgramsOf({ servers }: Pick<Environment, 'servers'>): readonly string[] {
  return [...new Set(servers.map((server) => server.version + placeOf(server)))];
}

/** Names the servers on which a lock was tested. On one server, a Redlock can never split a vote. */
export function testedOnText(servers: TestedOn): string {
  const { kind, nodes } = servers.topology;
  const text = `Tested on ${describeServers(servers)}${placeOf(servers)}`;
  return kind === 'quorum' ? `${text} (--nodes ${nodes}).` : `${text}.`;
}
