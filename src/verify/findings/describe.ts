/** Writes the sentences of a finding from recorded facts: the command, its sender, its source line and its effect. */
import { formatMs } from '../../base/units.js';
import { numbered } from '../../base/placeholders.js';
import { ruleTexts } from '../../contract/finding-names.js';
import { firstSendOf } from '../test-cases/exclusion.js';
import { hasFailed, requestsOf, type TestCaseHistory, type Job, type Request } from '../test-cases/history.js';
import { leaseOf } from '../test-cases/lease.js';
import { localPredecessorOf, sentNothing } from '../test-cases/local-handoff.js';
import { lockNames, type TestCase } from '../test-cases/test-case.js';
import { isFailedCall, type Cause, type Violation } from '../test-cases/violation.js';
import { commonToken, differentKeys, usesUnwatchedKey } from './identity.js';
import { effects, senderOf, sentByText, sentText, wordText } from './words.js';
import type { Condition, InjectedFault } from './condition.js';
import { bothReadText, ranTwiceText } from './request-order.js';
import { describeFailedCall, describeThrowAfterExpiry } from './failed-call-text.js';
import { crashAdvice, crashFacts } from './crash-text.js';
import { longWaitNote, longWaitTrigger, type LongWait } from './long-wait.js';
import { explained, type Explained, type Sentence } from './explanation.js';

/** The results of replays with similar test cases. */
export interface Replayed {
  readonly faults: readonly InjectedFault[];
  /** A sentence that compares the test case with a similar one that passes. See `contrast.ts`. */
  readonly contrast?: string | undefined;
  readonly condition?: Condition | undefined;
  readonly longWait?: LongWait | undefined;
}

const electionRecipe = 'docs/own-lock.md#leader-election';

const conditionTexts: Readonly<Record<Condition, string>> = {
  'failed-job': 'a job that fails',
  'long-job': 'a job that runs longer than the TTL',
  'one-process': 'two callers in one process',
};

export function describe(
  plan: TestCase,
  history: TestCaseHistory,
  violation: Violation,
  { faults, contrast, condition, longWait }: Replayed,
): Explained {
  const { rule, job, ms } = violation;
  const conditionText = longWait ? longWaitTrigger(longWait, plan.ttlMs) : condition && conditionTexts[condition];
  const ttlNote = longWait && longWaitNote(longWait);
  if (isFailedCall(violation)) return describeFailedCall(history, violation, conditionText, ttlNote);
  if (rule === 'throws-after-expiry') return describeThrowAfterExpiry(violation);
  const [summary, ...facts] =
    rule === 'kept-after-job'
      ? keptFacts(history, job!, ms!)
      : ([ruleTexts[rule], ...factsOf(history, violation)] as const);
  const causes = provesCause(violation) ? 1 : 0;
  const needed = faults.filter(({ isNeeded }) => isNeeded).map(({ text }) => text);
  const withoutFault = rule === 'kept-after-job' ? [] : [conditionText, 'No fault was injected'];
  const mayBeElection = rule === 'renewal-goes-on' && history.facts.isLeaderElection !== true;
  return explained(summary, {
    cause: facts.slice(0, causes),
    observed: [...facts.slice(causes), bothReadText(history, violation), ranTwiceText(history, violation), contrast],
    trigger: faults.length > 0 ? [...needed, conditionText] : withoutFault,
    note: [
      ...faults.map(({ isNeeded, text }) => !isNeeded && `Injected, but not shown to be needed: ${text}`),
      ttlNote,
      faults.length === 0 && longWait === undefined && scopeNote(history, violation, condition),
      mayBeElection && `A leader election may renew between jobs if its adapter declares it. See ${electionRecipe}`,
      rule === 'crashes' && crashAdvice(violation.error),
    ],
  });
}

/** Returns true if the first of the violation's facts is its cause, and not only something that happened before it. */
function provesCause({ rule, cause, ms }: Violation): boolean {
  if (rule === 'overlap' || rule === 'foreign-write') return cause !== undefined && cause.kind !== 'released-beside';
  return rule === 'crashes' || (rule === 'never-expires' && ms === Infinity);
}

/** Returns true if the facts name no command as the cause. A comparison with a passing test case may then find one. */
export function needsContrast({ rule, cause, request, job, ms }: Violation): boolean {
  if (rule === 'overlap') return cause === undefined;
  if (rule === 'renewal-stops') return request === undefined && ms === undefined && !job!.isAborted;
  return rule === 'kept-after-job' ? request === undefined : /^(renewal-goes-on|never-returns|locked-out)$/.test(rule);
}

function factsOf(history: TestCaseHistory, violation: Violation): readonly Sentence[] {
  const { rule, clients, request, job, ms, error, timedOut } = violation;
  const [client = 'A client', other] = clients;
  const time = formatMs(ms ?? 0);
  const last = request && `The last command: ${sentByText(history, request)}`;
  switch (rule) {
    case 'overlap':
    case 'foreign-write':
      return exclusionFacts(history, violation);
    case 'renewal-stops':
      return renewalFacts(history, job!, violation);
    case 'fence-not-growing': {
      const earlier = history.jobs.findLast((one) => one.enteredMs < job!.enteredMs && one.fence! >= job!.fence!)!;
      const sourcesOf = ({ call, enteredMs, fence }: Job): readonly Request[] =>
        requestsOf(history, call.process, call.calledMs, enteredMs).filter(({ answers }) =>
          answers.some((answer) => new RegExp(`(^|\n|:)${fence}\r`).test(answer)),
        );
      // Looks for the command that returns the fencing token. One answer can contain the same number by chance, so a
      // command counts only if it has returned the token of every job.
      const source = sourcesOf(job!).find(({ signature }) =>
        history.jobs.every((one) => sourcesOf(one).some((other) => other.signature === signature)),
      );
      return [
        `${client} received token ${job!.fence}, ${formatMs(job!.enteredMs - earlier.enteredMs)} after ${other} had received ${earlier.fence}`,
        sourcesOf(job!).length === 0 ? 'No server reply contains this token' : source && sentByText(history, source),
      ];
    }
    case 'never-expires':
      if (history.agings.some(({ row }) => row?.isOld) && job === undefined && ms !== Infinity)
        return [`${client} still could not acquire after lockbench had aged the row by four years`, last];
      if (ms === Infinity) return [request && `${sentByText(history, request)}, which left the key without an expiry`];
      return [
        `${request === undefined ? 'The lease was' : `${sentByText(history, request)}, and the key then expired only after`} ${time}, although the TTL is ${formatMs(history.ttlMs)}`,
      ];
    case 'renewal-goes-on':
      return [
        `${time} after the last job, ${request ? `${sentByText(history, request)}, which renewed it` : 'it was still being renewed'}`,
      ];
    case 'never-returns':
      return [
        request === undefined
          ? `${client}'s call was still pending ${time} after its job`
          : `${time} after ${client}'s job, ${sentByText(history, request)}, as it had done before`,
      ];
    case 'locked-out':
      return lockedOutFacts(history, violation, last);
    case 'crashes':
      return error == null ? [] : crashFacts(error);
    case 'slow-recovery':
    case 'lost-wake-up':
      return [`${client} did not acquire the lock until ${time} after it became available`, last];
    case 'no-signal':
    case 'blocks-itself':
      return [
        request && sentByText(history, request),
        timedOut &&
          `The acquire timed out after ${formatMs(timedOut.returnedMs - timedOut.calledMs)}, and the lock never tried to remove that key`,
      ];
    default:
      return [];
  }
}

function exclusionFacts(history: TestCaseHistory, violation: Violation): readonly Sentence[] {
  const { cause, request, job, ms, clients } = violation;
  const holders = clients.map((client) =>
    history.jobs.findLast((one) => one.call.client === client && one.enteredMs <= violation.atMs),
  );
  const isDoubtful = job?.doubtful != null && holders.some((one) => one?.doubtful !== job.doubtful);
  const answer = isDoubtful && `The acquire function returned ${job.doubtful}, and any truthy result counts as success`;
  const [later, earlier] = holders;
  const keys = later && earlier && differentKeys(history, earlier, later);
  const different =
    keys && `they used different keys for one lock: ${keys.map((key) => wordText(history, 'name', key)).join(' and ')}`;
  if (cause?.kind === 'not-taken' && request !== undefined && different !== undefined)
    return [different, sentByText(history, request)];
  const token = commonToken(history, violation);
  const same =
    token !== undefined &&
    `Both had the same token: ${wordText(history, 'value', token)}. An owner check needs a new random token for each acquire`;
  if (cause !== undefined) return [causeText(history, cause, request, ms ?? 0), same, answer];
  return [
    ms !== undefined && `${clients[1]}'s call returned after ${formatMs(ms)}, while its job was still running`,
    different,
    answer,
  ];
}

function causeText(history: TestCaseHistory, cause: Cause, request: Request | undefined, ms: number): string {
  const { client } = cause.job.call;
  const { facts, ttlMs } = history;
  const from = request === undefined ? '' : `: ${sentText(history, request)}`;
  switch (cause.kind) {
    case 'changed':
      return changeText(history, cause, request!, ms);
    case 'not-taken': {
      const began = `Client ${client} started its job${ms > ttlMs / 2 ? ` after ${formatMs(ms)}` : ''}`;
      const inherited = inheritedText(history, cause.job);
      if (inherited !== undefined) return inherited;
      if (cause.servers > 0) return `${began} with the lock on only ${cause.servers} of ${facts.servers} servers`;
      if (request === undefined)
        return `${began}, although none of its commands had reached ${facts.serverName ?? 'Redis'}`;
      const key = facts.keys[cause.job.call.lock];
      if (key != null && usesUnwatchedKey(history, cause.job))
        return `${began} without the key ${wordText(history, 'name', key)}${from}`;
      const token =
        cause.sharedToken === null
          ? ''
          : `. The key already held the same token: ${wordText(history, 'value', cause.sharedToken)}`;
      return `${began}, although its last command had not acquired the lock${from}${token}`;
    }
    case 'expired':
      return `${client}'s key expired after only ${formatMs(ms)}, although the TTL is ${formatMs(ttlMs)}${from}`;
    case 'not-extended':
      return `The extend function wrongly told ${client} that it had kept the lock and held it for another TTL${from}`;
    case 'server-lost':
      return `a server lost ${client}'s lock before its lease had expired`;
    case 'released-beside':
      return `While ${client} held the lock, ${request === undefined ? 'an earlier job ended' : `${sentByText(history, request)} after its own job`}`;
    case 'shared-session':
      return `${client} acquired the advisory lock in a PostgreSQL session that already held it${from}`;
    case 'no-transaction':
      return `${client}'s lock lasts until the end of its transaction, and no transaction was open during its job${from}`;
  }
}

function changeText(
  history: TestCaseHistory,
  { state, job }: Cause & { kind: 'changed' },
  request: Request,
  ms: number,
): string {
  const { client } = job.call;
  const verb =
    state.change === 'extended' && state.endMs === Infinity ? 'removed the expiry of' : effects[state.change][1];
  const shortened = state.change === 'shortened' ? ` to ${formatMs(Math.max(1, ms))}` : '';
  if (senderOf(history, request) === client) {
    const when =
      state.atMs < job.enteredMs
        ? 'before its job started'
        : `${formatMs(state.atMs - job.enteredMs)} after its job had started`;
    return `${sentByText(history, request)} ${when}, which ${verb} its own lock${shortened}`;
  }
  const own = history.jobs.findLast(
    ({ call, enteredMs }) => call.client === request.sender.client && enteredMs < state.atMs,
  );
  const isLate =
    own !== undefined && leaseOf(history, own).lasts.some((last) => last !== null && last.endMs < state.atMs);
  const when =
    firstSendOf(history, request) !== request ? ' a second time' : isLate ? ' after its lease had expired' : '';
  const isShared = state.change === 'overwritten' && state.takenBy === null;
  return `${sentByText(history, request)}${when}, which ${isShared ? `wrote to the key while ${client} held the lock` : `${verb} ${client}'s lock${shortened}`}`;
}

/** Describes a job that got its lease from another job of its process. Undefined for any other job. */
function inheritedText(history: TestCaseHistory, job: Job): string | undefined {
  const giver = localPredecessorOf(history, job);
  if (giver === undefined || !sentNothing(history, job)) return undefined;
  return `${job.call.client} took over from ${giver.call.client} in the same process without sending a command, so it got no new lease`;
}

function renewalFacts(history: TestCaseHistory, job: Job, { request, ms }: Violation): readonly Sentence[] {
  const { call, enteredMs, leftMs } = job;
  const waitedMs = enteredMs - call.calledMs;
  const waited =
    inheritedText(history, job) ??
    (waitedMs > history.ttlMs / 4 && `${call.client} had waited for ${formatMs(waitedMs)}`);
  if (job.isAborted && history.impairments.length === 0)
    return [waited, `The lock aborted ${call.client}'s job after ${formatMs(leftMs - enteredMs)}`];
  if (ms !== undefined)
    return [`The lock renews every ${formatMs(ms)}, but the lease lasts ${formatMs(history.facts.leaseMs)}`];
  if (request === undefined) return [waited];
  return [
    `${sentByText(history, request)}, ${hasFailed(request) ? 'and no later renewal came in time' : 'which did not renew the lease'}`,
  ];
}

function lockedOutFacts(history: TestCaseHistory, violation: Violation, last: Sentence): readonly Sentence[] {
  const { name, request, clients, ms = 0 } = violation;
  const [client = 'A client'] = clients;
  if (name === 'livelock')
    return [
      `The lock was free for ${formatMs(ms)}, but was granted to none of the clients that kept asking for it`,
      last,
    ];
  return [
    `${client} waited for ${formatMs(ms)}`,
    request === undefined ? lastWords(history, client) : lockedOutBy(history, request),
    leftKeys(history),
  ];
}

function lockedOutBy(history: TestCaseHistory, request: Request): string {
  const isOfWaiter = history.waiters.some(
    ({ call }) => call.process === request.process && call.calledMs <= request.atMs,
  );
  return isOfWaiter || history.facts.endsWithConnection !== true
    ? sentByText(history, request)
    : `${sentByText(history, request)}, and its session kept the lock`;
}

/** Returns a sentence about the last command that the process of a waiting client has sent. */
function lastWords(history: TestCaseHistory, client: string): string {
  const { process } = history.calls.find((call) => call.client === client)!;
  const last = requestsOf(history, process, 0, Infinity).at(-1);
  return last === undefined
    ? 'Its process never sent a command'
    : `Its process sent nothing after ${sentText(history, last)}`;
}

function leftKeys(history: TestCaseHistory): Sentence {
  const kept = history.leftKeys.filter(({ expiresInMs }) => expiresInMs === null).slice(0, 3);
  const names = kept.map(({ name }) => wordText(history, 'name', name));
  return names.length > 0 && `These keys were still there, without an expiry: ${names.join(', ')}`;
}

/** Describes a lock that stays taken for `ms` after its job, and the commands that the job's process sent meanwhile. */
export function keptText(history: TestCaseHistory, job: Job, ms: number): Explained {
  const [summary, ...observed] = keptFacts(history, job, ms);
  return numbered(explained(summary, { observed }));
}

function keptFacts(history: TestCaseHistory, job: Job, ms: number): readonly [summary: string, ...facts: Sentence[]] {
  const { call, leftMs, hasFailed: isFailure } = job;
  const [key] = history.facts.keys;
  const all = requestsOf(history, call.process, leftMs, leftMs + ms);
  const request = all.findLast(
    ({ sender, atMs }) => (sender.client ?? call.client) === call.client && atMs <= call.returnedMs,
  );
  const opening = `after a job ${isFailure ? 'fails' : 'ends'}, its lock stays held for ${formatMs(ms)}`;
  if (request === undefined) {
    const beside = all.filter(({ sender }) => sender.client !== null && sender.client !== call.client);
    return [
      opening,
      history.requests.length > 0 &&
        `Its client sends no command ${call.returnedMs > leftMs + ms / 2 ? 'in this time' : 'before the call returns'}`,
      beside.length > 1 &&
        `Another client of the same process sends ${sentText(history, beside[0]!)} ${beside.length} times`,
    ];
  }
  const words = request.commands.flat();
  const other = words.find((word) => word.includes(lockNames[0]) && !word.includes(' '));
  const take = requestsOf(history, call.process, call.calledMs, job.enteredMs).findLast((one) =>
    one.commands.flat().includes(key!),
  );
  return [
    opening,
    `After the job, its client sends ${sentText(history, request)}`,
    key != null &&
      other !== undefined &&
      !words.includes(key) &&
      take !== undefined &&
      `This command uses the key ${wordText(history, 'value', other)}, but the lock was acquired with the key ${wordText(history, 'name', key)}: ${sentText(history, take)}`,
  ];
}

/** Points out that two holders may be intended, because the code may not be a mutex. */
function scopeNote(history: TestCaseHistory, violation: Violation, condition: Condition | undefined): Sentence {
  const { rule, cause, request } = violation;
  if (condition === 'one-process') return `To test a leader election, see ${electionRecipe}`;
  if (condition !== undefined || rule !== 'overlap' || bothReadText(history, violation) !== undefined) return false;
  const usesOtherKey =
    cause?.kind === 'not-taken' && request?.commands.flat().includes(history.facts.keys[0]!) === false;
  const mayBeIntended =
    cause === undefined || usesOtherKey || (cause.kind === 'changed' && cause.state.takenBy === null);
  return mayBeIntended && 'Only exclusive locks can be tested, not semaphores or shared locks';
}
