import { inWords, plural } from '../../base/words.js';
import type {
  CountName,
  Evidence,
  LeaseEvidence,
  NodeFailure,
  OverlapEvidence,
  ReasonName,
  ResourceEvidence,
  ResourceOperation,
  StallEvidence,
  Verdict,
} from '../../contract/index.js';
import { formatCount, formatMs } from '../../base/units.js';
import { bugText, untestedText } from './lock-findings.js';
import type { EvidenceItem } from './page.js';

/** Returns text such as `+1.234567 s`: the time since the start of the measurement. */
export function formatMoment(ms: number): string {
  return `${ms < 0 ? '-' : '+'}${Math.abs(ms / 1e3).toFixed(6)} s`;
}

export function formatExactMs(ms: number): string {
  return `${ms.toFixed(3)} ms`;
}

/**
 * Returns an upper bound for the violation rate after `samples` acquires without a violation. Uses the statistical
 * "rule of three", which gives 95 % confidence.
 */
export function highestRate(samples: number): number {
  return Math.min(1, 3 / samples);
}

export function evidenceItemsOf({ verdict, evidence }: Verdict): readonly EvidenceItem[] {
  if (verdict === 'undecided') return [reasonOf({ evidence })];
  return evidence.flatMap((one) => {
    if (!('diagram' in one) || one.diagram === null) return sentence(one);
    return [sentence(one), { diagram: one.diagram, caption: captionOf(one), isGood: isRefusal(one) }];
  });
}

export function reasonOf({ evidence }: Pick<Verdict, 'evidence'>): string {
  const [reason = 'no reason was recorded', ...seen] = evidence.map(sentence);
  return seen.length === 0 ? reason : `${reason}. The check saw: ${seen.join('; ')}`;
}

export function sentence(evidence: Evidence | NodeFailure): string {
  if (!('kind' in evidence)) {
    const { node, count, code, message = code } = evidence;
    return `server ${node + 1} rejected ${formatCount(count)} ${plural(count, 'command')}: ${message}`;
  }
  switch (evidence.kind) {
    case 'lock-finding':
      return bugText(evidence.finding);
    case 'untested':
      return untestedText(evidence.parts);
    case 'overlap':
      return `key ${evidence.key}: ${overlapText(evidence)}`;
    case 'lease':
      return `key ${evidence.key}: ${leaseText(evidence)}`;
    case 'stall':
      return `key ${evidence.key}: ${stallText(evidence)}`;
    case 'resource':
      return `key ${evidence.key}: ${resourceText(evidence)}`;
    case 'count': {
      const { what, key, seen, expected } = evidence;
      return `${key === null ? '' : `key ${key}: `}${counts[what](seen, expected)}`;
    }
    case 'reason':
      return reasons[evidence.what](evidence.names, evidence.text ?? '');
    case 'text':
      return evidence.text;
  }
}

function overlapText({ atMs, entering, inside, leaseLeftMs, moreEntered, wrongReleaser }: OverlapEvidence): string {
  const at = formatMoment(atMs);
  if (leaseLeftMs === undefined)
    return `client ${entering} acquired the lock at ${at}, although client ${inside} still held it with a valid lease`;
  if (leaseLeftMs !== null && leaseLeftMs <= 0)
    return `client ${inside} kept working after its lease had expired. Client ${entering} acquired the lock ${formatExactMs(-leaseLeftMs)} after that expiry`;
  const lease =
    leaseLeftMs === null
      ? `${inside}'s lease never expires`
      : `${inside}'s lease was valid for another ${formatExactMs(leaseLeftMs)}`;
  const more =
    moreEntered === 0
      ? ''
      : `. Before this lease expired, ${moreEntered} more ${plural(moreEntered, 'request')} acquired the same lock`;
  const cause =
    wrongReleaser === null
      ? ''
      : `. Cause: client ${wrongReleaser.contender} released the lock ${formatExactMs(wrongReleaser.lateMs)} after its lease had expired. This deleted ${inside}'s lock, because the release did not check the owner`;
  return `client ${entering} acquired the lock at ${at}, although client ${inside} still held it. ${lease}${more}${cause}`;
}

export interface Refusal extends ResourceEvidence {
  readonly what: 'refused-read' | 'refused-write';
  readonly other: ResourceOperation;
}

/** Returns whether the storage refused an operation with an old fencing token, and so protected the data. */
export function isRefusal(evidence: Evidence): evidence is Refusal {
  return evidence.kind === 'resource' && (evidence.what === 'refused-write' || evidence.what === 'refused-read');
}

function captionOf(evidence: Evidence): string | null {
  if (isRefusal(evidence))
    return `the storage rejects this, because token ${evidence.operation.token} is older than token ${evidence.other.token}`;
  if (evidence.kind === 'resource') return damageCaption(evidence);
  if (evidence.kind !== 'overlap' || evidence.leaseLeftMs === undefined) return null;
  const { inside, leaseLeftMs } = evidence;
  if (leaseLeftMs === null) return `two clients hold the lock. ${inside}'s lease never expires`;
  return leaseLeftMs > 0
    ? `two clients hold the lock. ${inside}'s lease expires in ${formatMs(leaseLeftMs)}`
    : `${inside} still uses the lock, although its lease expired ${formatMs(-leaseLeftMs)} ago`;
}

function damageCaption({ what, operation, other, harm }: ResourceEvidence): string | null {
  if (other === null) return null;
  if (what === 'late') return `${operation.contender} is too late, because ${other.contender} already uses the data`;
  if (what !== 'written-twice') return null;
  return `${harm === null ? '' : `${harm}: `}${other.contender} had already written ${operation.value}`;
}

function leaseText({ what, contender, atMs, leaseLeftMs, waitedMs }: LeaseEvidence): string {
  const at = formatMoment(atMs);
  switch (what) {
    case 'granted-late':
      return `client ${contender} acquired the lock at ${at}${waitedMs === undefined ? '' : ` after a wait of ${formatExactMs(waitedMs)}`}, but its lease had already expired`;
    case 'vanished': {
      const lease =
        leaseLeftMs === null
          ? `${contender}'s lease never expires`
          : `${contender}'s lease should have been valid for another ${formatExactMs(leaseLeftMs)}`;
      return `client ${contender} released the lock at ${at}, but the lock was already gone or had a new owner. ${lease}`;
    }
    case 'loss-not-told':
      return `client ${contender} acquired the lock at ${at} and lost it while it was still working. The renewal failed, but the client was not notified`;
  }
}

function stallText({ fromMs, untilMs, serversDown, toleratesDown, leaseMs }: StallEvidence): string {
  const stall = `clients waited for the lock, but none acquired it for ${formatSeconds(untilMs - fromMs)} (until ${formatMoment(untilMs)})`;
  if (serversDown.length > 0)
    return `${stall}. ${inWords(serversDown)} ${plural(serversDown.length, 'was', 'were')} down, but this lock is designed to work while up to ${toleratesDown} ${plural(toleratesDown, 'server is', 'servers are')} down`;
  return leaseMs === null
    ? stall
    : `${stall}. A lease lasts only ${leaseMs} ms, so the key should have expired before that`;
}

function toleranceText(toleratesDown: number): string {
  return toleratesDown === 0
    ? 'This lock needs all its servers'
    : `This lock works only while at most ${toleratesDown} ${plural(toleratesDown, 'server is', 'servers are')} down`;
}

function resourceText({ what, operation, other, harm }: ResourceEvidence): string {
  const holderOf = ({ contender, grant }: ResourceOperation): string => `client ${contender} (acquire ${grant})`;
  const holder = holderOf(operation);
  const at = formatMoment(operation.atMs);
  const { token, value, item } = operation;
  if (other === null) return `${holder} sent no fencing token to the storage`;
  const otherHolder = holderOf(other);
  const otherAt = formatMoment(other.atMs);
  switch (what) {
    case 'late':
      return `${holder} used the protected data too late, at ${at}. The next holder, ${otherHolder}, had already started at ${otherAt}`;
    case 'written-twice': {
      const target = item === 0 ? '' : ` to item ${item}`;
      return `${otherHolder} wrote the value ${value}${target} at ${otherAt}, and ${holder} wrote the same value again at ${at}${harm === null ? '' : ` (${harm})`}`;
    }
    case 'shared-token':
      return `${otherHolder} and ${holder} got the same fencing token (${token}), but each acquire must return a new token`;
    case 'refused-read':
    case 'refused-write':
      return `the storage rejected a ${what === 'refused-read' ? 'read' : 'write'} of client ${operation.contender} at ${at}, because its fencing token ${token} was too old. Client ${other.contender} had already used the newer token ${other.token}`;
    case 'token-fell':
      return `${holder} acquired the lock at ${at} with fencing token ${token}, but an earlier holder, ${otherHolder}, already had the larger token ${other.token}`;
    default:
      return `the storage accepted a write of ${holder} with the old fencing token ${token} at ${at}, although ${otherHolder} had already written with the newer token ${other.token}`;
  }
}

const formatSeconds = (ms: number): string => `${(ms / 1e3).toFixed(1)} s`;

const counts: Readonly<Record<CountName, (seen: number, expected: number) => string>> = {
  'outcomes-of-attempts': (seen, expected) =>
    `expected the results of ${formatCount(expected)} acquire attempts, but found ${formatCount(seen)}`,
  'records-of-grants': (seen, expected) =>
    `expected the records of ${formatCount(expected)} successful acquires, but found ${formatCount(seen)}`,
  'records-of-unknown-outcomes': (seen, expected) =>
    `expected the records of ${formatCount(expected)} attempts without a reply, but found ${formatCount(seen)}`,
  'releases-of-grants': (seen, expected) =>
    `${formatCount(expected)} acquires succeeded, but ${formatCount(seen)} releases were recorded`,
  updates: (seen, expected) =>
    `clients incremented the protected counter ${formatCount(expected)} times, but its value is ${formatCount(seen)}`,
  'records-read': (seen, expected) =>
    `the run has ${formatCount(expected)} records, but lockbench could read only ${formatCount(seen)}`,
  'records-backwards': (seen) =>
    `in ${formatCount(seen)} ${plural(seen, 'record')}, the release precedes the acquire, so the recorded times are wrong`,
  'records-out-of-order': (seen) =>
    `${formatCount(seen)} ${plural(seen, 'record is', 'records are')} out of time order`,
  'standstill-ms': (seen) =>
    `lockbench was suspended for ${formatSeconds(seen)}, for example because the machine went to sleep`,
  'run-ms': (seen, expected) =>
    `the run lasted ${formatSeconds(seen)}, and detecting a stuck lock needs ${formatSeconds(expected)}. Use a longer --duration`,
  'outage-ms': (seen, expected) =>
    `the servers were down for ${formatSeconds(seen)}, and testing availability needs ${formatSeconds(expected)}. Use a longer fault`,
  'servers-down': (seen, expected) =>
    `${seen} ${plural(seen, 'server was', 'servers were')} down at the same time. ${toleranceText(expected)}`,
  'servers-silent': (seen, expected) =>
    `no client could acquire the lock while ${seen} ${plural(seen, 'server was', 'servers were')} unresponsive. ${toleranceText(expected)}`,
  'leaderless-ms': (seen, expected) =>
    `the servers had no working leader for ${formatSeconds(seen)}, so no client could acquire the lock. Detecting a stuck lock needs ${formatSeconds(expected)} with a leader`,
  'locks-lost-with-data': (seen, expected) =>
    `${formatCount(seen)} ${plural(seen, 'lock')} disappeared before the lease expired. This does not prove a bug, because a fault removed locks from a server, and this lock tolerates that on ${expected} ${plural(expected, 'server')}`,
  'reads-with-old-token': (seen) =>
    `the storage also accepted ${formatCount(seen)} ${plural(seen, 'read')} that had an old fencing token. Use --fencing reads+writes to reject them`,
  'arrivals-per-second': (seen, expected) =>
    `the clients sent only ${seen.toFixed(0)} of the requested ${expected} requests per second`,
  'grants-in-all': (seen, expected) =>
    `only ${formatCount(seen)} of ${formatCount(expected)} acquires (--operations) finished in time. Use a longer --duration`,
};

const reasons: Readonly<Record<ReasonName, (names: readonly string[], text: string) => string>> = {
  'records-missing': (missing) => `records are missing (${missing.join('; ')})`,
  'nothing-granted': (rounds) =>
    rounds.length === 0
      ? 'no client acquired the lock'
      : `no client acquired the lock in ${plural(rounds.length, 'round')} ${inWords(rounds)}`,
  blocked: () => 'the lock was blocked for so long that no acquire both started and finished within the measurement',
  'too-short': () =>
    'the measurement was too short for this load, so no acquire both started and finished within it. Use a longer --duration',
  'nothing-written': () => 'no client wrote to the protected data, so there was nothing to check',
  'nothing-released': () => 'no client released its lock before the lease expired, so there was nothing to check',
  'no-tokens': () => 'no client used the protected data, so there were no fencing tokens to check',
  'empty-window': () => 'the run ended before anything was measured',
  'no-cpu': () =>
    'clients or servers got less than 15 % of the CPU time that they needed. Repeat the run when this machine is less busy',
  'late-holder': () =>
    'a client finished its job after its lease had expired. A slow machine caused that, not the lock',
  'worker-killed': () =>
    'a worker process was killed before it released its locks, so their keys stay on the servers until they expire',
  'still-waiting': () => 'clients were still waiting for the lock at the end, so the remaining keys may be theirs',
  'no-answer': (servers) => `${inWords(servers)} did not reply when lockbench looked for leaked keys`,
  'servers-gone': (servers) =>
    `${inWords(servers)} did not reply at the end of the run, and this lock cannot work without ${plural(servers.length, 'it', 'them')}`,
  'keys-left': (keys) => `these keys were still on the servers after all locks had been released: ${keys.join(', ')}`,
  'fault-without-effect': ([fault], why) =>
    `the fault ${fault} had no effect, so the lock was not tested against it${why === '' ? '' : `. Reason: ${why}`}`,
  'fault-untested': ([fault], why) => `the fault ${fault} removed a held lock, but ${why}`,
};
