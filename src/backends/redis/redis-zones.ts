/**
 * Starts a primary, its replicas and its sentinels so that they reach each other only through proxies, also after a
 * failover. Each server announces the address of its proxy, and connects from a loopback address of its own.
 */
import { LockbenchError, type Persistence } from '../../contract/index.js';
import type { Peers } from '../../servers/backend-servers.js';
import { canListen, freeAddress } from '../../servers/free-port.js';
import type { Role } from '../../servers/roles.js';
import type { ServerProgram } from '../../servers/server-process.js';
import type { RedisBinary } from './redis-binary.js';
import { redisProgram, sentinelProgram } from './redis-process.js';

const sourceOf = (server: number): string => `127.0.0.${server + 2}`;

export async function programsInZones(
  binary: RedisBinary,
  persistence: Persistence,
  roles: readonly Role[],
  peers: Peers,
): Promise<readonly ServerProgram[]> {
  for (const source of roles.map((_, at) => sourceOf(at)))
    if (!(await canListen(source, 0)))
      throw new LockbenchError(
        'SERVER_FAILED',
        `--zones tells Redis servers apart by their addresses, but this machine does not have the address ${source}`,
        `On macOS, add it with: sudo ifconfig lo0 alias ${source}`,
      );
  const addresses = await Promise.all(roles.map(freeAddress));
  const announced = await peers.share(addresses, { by: 'source address', markOf: sourceOf });
  return roles.map(({ kind, timerMs }, at) => {
    const { host, port } = announced[at];
    const program =
      kind === 'sentinel'
        ? sentinelProgram(binary, timerMs, `sentinel announce-ip ${host}\nsentinel announce-port ${port}\n`)
        : redisProgram(binary, {
            persistence,
            isReplica: kind === 'replica',
            extraArgs: ['--replica-announce-ip', host, '--replica-announce-port', String(port)],
          });
    return {
      ...program,
      port: addresses[at].port,
      args: (place) => [...program.args({ ...place, primary: announced[0] }), '--bind-source-addr', sourceOf(at)],
      hint: `With --zones, replicas need Redis 7 or newer. ${program.hint}`,
    };
  });
}
