/** Replaces the primary as it happens in production. No lock is made to get lost. */
import { failoverKindsOf } from '../rules/failover-runs.js';
import { failoverKinds } from '../contract/failover.js';
import type { Fault, FaultLab, FaultServer } from '../contract/index.js';
import { names } from './shared/held-lock.js';
import { killUntilFaultEnds } from './shared/restart-servers.js';
import { prepareSwitch } from './shared/switches.js';

async function crash(lab: FaultLab, servers: readonly FaultServer[]): Promise<string> {
  await Promise.all(servers.map((server) => killUntilFaultEnds(lab, server)));
  return `lockbench killed ${names(servers)}`;
}

async function silence(lab: FaultLab, servers: readonly FaultServer[]): Promise<string> {
  lab.onHeal(() => Promise.all(servers.map((server) => server.thaw())));
  await Promise.all(servers.map((server) => server.freeze()));
  return `lockbench suspended ${names(servers)} (SIGSTOP)`;
}

export default {
  name: 'failover',
  help: 'takes down one server (the primary or leader, if there is one), and shows whether the lock recovers',
  hits: 'servers',
  defaultTarget: 'primary',
  takesZones: true,
  options: {
    how: {
      kind: 'choice',
      default: 'all',
      choices: ['all', ...failoverKinds, 'kill', 'command'],
      help:
        'crash (or kill): the primary crashes; silent: it becomes unresponsive; planned (or command): it is demoted ' +
        'to a replica; all: one run for each',
    },
    connections: {
      kind: 'choice',
      default: 'open',
      choices: ['open', 'closed'],
      help: 'what happens to existing connections when a managed endpoint moves to the new primary',
    },
  },
  scorecard: {
    options: { fault: 'failover,how=crash', ttl: '2s', duration: '20s' },
    predictions: [
      { locks: ['single'], outcome: 'no lock', why: 'No other server can take over.' },
      { outcome: 'held', why: 'The client uses the other servers.' },
    ],
  },
  needs: { ownServers: true, movingAddress: true },
  async strike(lab, options) {
    const [how] = failoverKindsOf(options.how);
    const { hit, request, complete } = await prepareSwitch(lab, how, options.connections === 'closed');
    const atMs = lab.nowMs();
    const begin = { crash, silent: silence, planned: request }[how];
    const what = await begin(lab, hit);
    if (complete === undefined)
      return { what, atMs, hit, steps: [{ atMs, what, server: hit[0] }], probe: () => Promise.resolve(null) };
    const promoted = await complete();
    if (promoted === null)
      return { what, atMs, hit, probe: () => Promise.resolve('no other server took over in this run') };
    const ready = {
      atMs: lab.nowMs(),
      what: `${promoted.name} became the new ${lab.topology.kind === 'cluster' ? 'leader' : 'primary'}`,
      server: promoted,
    };
    return {
      what: `${what}; ${ready.what} after ${Math.round(ready.atMs - atMs)} ms`,
      atMs,
      hit,
      steps: [
        { atMs, what, server: hit[0] },
        { ...ready, ...(lab.topology.kind === 'replicated' && { isPromoted: true }) },
      ],
      probe: () => Promise.resolve(null),
    };
  },
} satisfies Fault<{ readonly how: string; readonly connections: string }>;
