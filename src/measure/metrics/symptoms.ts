/** Says what the clients of a lock last did when it stopped making progress. Benchmarks and scorecards share these texts. */
import { formatMs } from '../../base/units.js';
import { countOf } from '../../base/words.js';
import type { LastCall, LastTraffic, RequestTimeline, RunResult, StuckClients } from '../../contract/index.js';
import type { FailoverResult } from '../../contract/failover.js';

/** Further groups of clients are only in the JSON result. */
const mostGroups = 3;

function callText(call: LastCall, isOne: boolean): string {
  const [were, their] = isOne ? ['was', 'its'] : ['were', 'their'];
  if (call.kind === 'refused') return `${were} refused`;
  if (call.kind === 'error') return `got the error "${call.message.replace(/\.$/, '')}"`;
  const name = call.kind === 'acquiring' ? 'acquire' : 'release';
  return `had waited ${formatMs(call.ms)} for ${their} ${name} to return`;
}

function trafficText(traffic: LastTraffic | undefined, call: LastCall): string {
  if (traffic?.kind === 'unanswered')
    return `, and the server had not replied to ${traffic.command} for ${formatMs(traffic.ms)}`;
  // An error says more than the command that happened to be the last one.
  if (traffic?.kind !== 'answered' || call.kind === 'error') return '';
  return `, and the last command was ${traffic.command} → ${traffic.reply}`;
}

function clientsText({ count, call, traffic }: StuckClients, noun: string): string {
  const who = count === null ? `${noun}s` : countOf(count, noun);
  const what = callText(call, count === 1);
  if (traffic?.kind !== 'none') return `${who} ${what}${trafficText(traffic, call)}`;
  const silence = `${traffic.isConnected ? '' : 'had no connection, '}had sent nothing to the servers for ${formatMs(traffic.ms)}`;
  return `${who} ${silence}, and ${call.kind === 'refused' ? `${what} by the lock's own code` : what}`;
}

/** An excerpt of an outage shows more than a sentence can, and a longer run would only repeat it. */
export const hasOutageExcerpt = ({ excerpts = [] }: RunResult): boolean =>
  excerpts.some(({ kind }) => kind === 'outage');

/** Returns the request that hung, unless a fault or the lock's design explains that. Its timeline replaces an excerpt. */
export function hungRequestOf({ request, faults, lockTest }: RunResult): RequestTimeline | undefined {
  const isKept = lockTest?.findings.some(({ name }) => name === 'kept-after-job') === true;
  return request?.kind === 'hung' && faults.length === 0 && !isKept ? request : undefined;
}

/** Returns one sentence for each finding, without a full stop. Empty if the lock made progress until the end. */
export function lastActivityTexts({ lastActivity, load }: RunResult): readonly string[] {
  if (lastActivity === undefined) return [];
  const { clients, leftWrite } = lastActivity;
  // In an open loop, each request that overlaps another one gets a client of its own.
  const noun = load.targetHz === null ? 'client' : 'request';
  const texts = clients.slice(0, mostGroups).map((group) => clientsText(group, noun));
  const atEnd = `at the end, ${texts.join('; ')}`;
  if (leftWrite === undefined) return [atEnd];
  return [
    atEnd,
    `a failed acquire left a write behind, which no later command undid: ${leftWrite.command} → ${leftWrite.reply}`,
  ];
}

/** Says what the clients saw that have not recovered from a failover. Empty if nothing is known. */
export function failoverSymptoms(run: RunResult): readonly string[] {
  const { failover, nodeFailures, topology } = run;
  const texts = lastActivityTexts(run);
  if (failover === undefined || failover.stuckProcesses === 0) return texts;
  const refused = nodeFailures.find(({ code, node }) => code === 'READONLY' && node === 0);
  if (refused !== undefined && topology.kind === 'replicated')
    return [`it sent ${countOf(refused.count, 'command')} to the old primary, which replied READONLY`];
  return texts.length > 0
    ? texts
    : ['a process that was started before the failover could not even acquire an unused key'];
}

export function whyRecoveryIsOpen({ wasStarved }: FailoverResult): string {
  return wasStarved === true
    ? 'clients or servers were starved of CPU, so the recovery is inconclusive'
    : 'the run ended too early to tell whether the lock recovers';
}
