import { ownVariable } from '../../base/own-variable.js';
import { isForbidden } from '../../servers/admin-commands.js';
import { hasBuiltInLock, hostNameOf, type BackendServers } from '../../servers/backend-servers.js';
import { giveToServerUser } from '../../servers/server-user.js';
import { zookeeperAdminCommands } from './zookeeper-admin-commands.js';
import { findZookeeper, noZookeeper, reachableJars } from './zookeeper-jars.js';
import { membershipsOf, zookeeperProgram, durabilityIn, zookeeperSettings } from './zookeeper-process.js';
import { delay, nowMs } from '../../base/clock.js';
import { LockbenchError } from '../../contract/index.js';
import type { Fleet } from '../../servers/fleet.js';

const usualImage = 'zookeeper:3.9';
const clientPort = 2181;

export const zookeeperServers: BackendServers = {
  option: '--zookeeper',
  adminCommands: zookeeperAdminCommands('unknown'),
  findProcesses(persistence) {
    const jars = findZookeeper();
    if ('missing' in jars) return jars;
    return {
      adminCommands: zookeeperAdminCommands(durabilityIn(persistence)),
      async programs(roles, runFolder, peers) {
        const reachable = await reachableJars(jars, giveToServerUser(runFolder), runFolder);
        const members = await membershipsOf(roles.length, peers);
        const settings = zookeeperSettings(persistence, roles[0].timerMs);
        return members.map((member) => zookeeperProgram(reachable, settings, member));
      },
    };
  },
  containers({ persistence }) {
    // The official Docker image accepts only some settings as environment variables. The other settings are passed to
    // Java.
    const { tickTime, initLimit, syncLimit, maxClientCnxns, ...others } = zookeeperSettings(persistence);
    const properties = Object.entries(others).map(([name, value]) => `-Dzookeeper.${name}=${value}`);
    const common = {
      ZOO_TICK_TIME: String(tickTime),
      ZOO_INIT_LIMIT: String(initLimit),
      ZOO_SYNC_LIMIT: String(syncLimit),
      ZOO_MAX_CLIENT_CNXNS: String(maxClientCnxns),
      ZOO_4LW_COMMANDS_WHITELIST: '*',
      ZOO_ADMINSERVER_ENABLED: 'false',
      ZOO_CFG_EXTRA: `minSessionTimeout=${others.minSessionTimeout} maxSessionTimeout=${others.maxSessionTimeout}`,
      SERVER_JVMFLAGS: properties.join(' '),
    };
    return {
      adminCommands: zookeeperAdminCommands(durabilityIn(persistence)),
      image: ownVariable('BENCH_ZOOKEEPER_IMAGE') ?? usualImage,
      otherImage: 'To use another image, set BENCH_ZOOKEEPER_IMAGE',
      // Other machines can use this port without a password, because ZooKeeper has no password by default.
      port: clientPort,
      container(role, roles) {
        if (roles.length === 1) return { environment: common };
        const servers = roles.map((one, i) => `server.${i + 1}=${hostNameOf(one)}:2888:3888;${clientPort}`).join(' ');
        const ZOO_SYNC_LIMIT = String(zookeeperSettings(persistence, role.timerMs).syncLimit);
        const ZOO_MY_ID = String(roles.indexOf(role) + 1);
        return { environment: { ...common, ZOO_SYNC_LIMIT, ZOO_MY_ID, ZOO_SERVERS: servers } };
      },
    };
  },
  settle: awaitAllServing,
  async leadFromFirst(fleet, peers) {
    // The server with the latest transaction wins an election. Among equal servers, the first has the highest number.
    for (let elections = 0; fleet.members.length > 1 && (await fleet.leader()) !== 0; elections += 1) {
      if (elections === mostElections)
        throw new LockbenchError('SERVER_FAILED', `the ZooKeeper in zone 1 won none of ${mostElections} elections`);
      // A new leader is ahead of its followers until the next write, and would win again. Opening a session is a write.
      await fleet.call(fleet.members[0], 'TIMEOUT', 1000);
      await peers.reset();
      await delay(resignMs);
      await awaitAllServing(fleet);
    }
  },
  async verify(fleet, _, settings) {
    await verifyZookeeper(fleet);
    if (hasBuiltInLock(settings, 'zookeeper')) await verifyWrites(fleet, settings.keyPrefix);
  },
  unavailable: noZookeeper,
};

/**
 * Checks that the listed ZooKeeper servers form one cluster with exactly one leader. Cannot detect that a follower is
 * missing from the list.
 */
async function verifyZookeeper(fleet: Fleet): Promise<void> {
  await awaitAllServing(fleet);
  const roles = await Promise.all(fleet.members.map((member) => fleet.call(member, 'ROLE')));
  const leaders = roles.filter((role) => role === 'leader' || role === 'standalone').length;
  const isStandalone = roles.includes('standalone');
  if (leaders !== 1 || (isStandalone && roles.length > 1) || (!isStandalone && roles.length === 1)) {
    const descriptions = fleet.members.map(
      ({ name, endpoint }, i) => `${name} (${endpoint.host}:${endpoint.port}) ${roles[i] || 'none'}`,
    );
    throw new LockbenchError(
      'WRONG_ROLE',
      `the servers in --zookeeper do not form one cluster of ${roles.length}. They report these roles: ${descriptions.join(', ')}`,
      'In --zookeeper, list every server of one ZooKeeper cluster exactly once. Set --nodes to the number of servers.',
    );
  }
}

/**
 * Rejects if lockbench may not create, list and delete znodes. The test znode is ephemeral, so it never stays behind.
 */
async function verifyWrites(fleet: Fleet, keyPrefix: string): Promise<void> {
  const member = fleet.members[0]!;
  const attempt = (action: string, command: string, path: string): Promise<unknown> =>
    fleet.call(member, command, path).catch((error: unknown) => {
      if (!isForbidden(error)) throw error;
      throw new LockbenchError(
        'NO_PERMISSION',
        `ZooKeeper at ${member.endpoint.host}:${member.endpoint.port} does not let lockbench ${action} nodes under /: ${error.message}`,
        'lockbench keeps its locks directly under /, and cannot log in to ZooKeeper. Use a cluster on which ' +
          'world:anyone may create, read and delete there. In zkCli.sh, "getAcl /" shows the permissions.',
      );
    });
  const node = await attempt('create', 'CREATE', `/${encodeURIComponent(`${keyPrefix}test`)}-`);
  await attempt('delete', 'DELETE', String(node));
  await attempt('list', 'CHILDREN', '/');
}

const mostElections = 10;
/** Time for a leader to notice that its followers are gone. */
const resignMs = 500;
const settleLimitMs = 30_000;
const pollMs = 10;

/** Waits until all servers serve requests. A majority is not enough, because clients connect to every server. */
async function awaitAllServing(fleet: Fleet): Promise<void> {
  const untilMs = nowMs() + settleLimitMs;
  for (const member of fleet.members) {
    while ((await fleet.call(member, 'ROLE').catch(() => '')) === '') {
      if (nowMs() > untilMs)
        throw new LockbenchError(
          'SERVER_FAILED',
          `${member.name} did not join the ZooKeeper cluster within ${settleLimitMs / 1000} s`,
        );
      await delay(pollMs);
    }
  }
}
