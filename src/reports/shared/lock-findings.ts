/** Formats the findings about a lock as sentences. Suggests a fix only if the cause of a bug is certain. */
import { basename } from 'node:path';
import type {
  Coverage,
  Leak,
  Origin,
  LockFinding,
  LockFindingName,
  LockTest,
  LockTestPart,
  StoryEvent,
} from '../../contract/index.js';
import { commandLine, withFullStop } from '../../base/command-line.js';
import { formatCount, formatMs } from '../../base/units.js';
import { serverUseText } from '../../base/user-code/server-use.js';
import { shellQuoted } from '../../base/shell-text.js';
import { faultKinds } from '../../judge/stories/faults.js';
import { inWords, plural } from './text.js';
import type { BackendName, TopologyKind } from '../../contract/index.js';

const twice = 'two clients worked at the same time';
const ownOnly =
  'A release must do nothing unless its own call still has the lock. Let the server check this in the same step, with a new token for each call';

/** Returns a line of the user's code, such as "lock.mjs:14". */
export function originText({ file, line }: Origin): string {
  return `${basename(file)}:${line}`;
}

export function leftText({ what, perThousandJobs: count }: Leak): string {
  const things = what === 'entries' ? 'entries in its keys' : what;
  return `${formatCount(count)} ${things}`;
}

export function leakText(leak: Leak): string {
  return `1,000 jobs leave ${leftText(leak)} behind${leak.origin === null ? '' : ` (${originText(leak.origin)})`}`;
}

/** Describes one bug or note about a lock. The text does not contain the name of the lock. */
export function lockFindingText(finding: LockFinding): string {
  const { ms, command, place, error, story, reason, server = 'Redis' } = finding;
  const forRedis = (cure: string): string => (server === 'Redis' ? `. ${cure}` : '');
  const time = formatMs(ms ?? 0);
  const sent = [place, command].filter((one) => one !== undefined).join(': ');
  /** The source line and the server command that caused the problem, in brackets. Empty if both are unknown. */
  const by = sent === '' ? '' : ` (${sent})`;
  const thrown = error === undefined ? '' : `: ${error}${place === undefined ? '' : ` (${place})`}`;
  const long = ms === undefined ? 'minutes' : time;
  const isPlainSet = /^p?set(ex)? /i.test(command ?? '') && !/ [nx]x |;/i.test(command!);
  const name = finding.name === 'story' ? (story?.mistake ?? 'overlap') : finding.name;
  const texts: Readonly<Record<Exclude<LockFindingName, 'story'>, string>> = {
    overlap: `${twice}, although the lease of the first one had not ended`,
    'fails-open': `${twice}, because a client began its job although ${server} had failed or not answered${by}. Run the job only if ${server} has confirmed the lock. If you want this behaviour, add --accept fails-open`,
    'no-command': `${twice}, because a client began its job without asking ${server}, although its process did not have the lock`,
    'not-refused': `${twice}, because a client began its job${(ms ?? 0) > 500 ? ` after waiting for ${time}` : ''}, although its commands had not taken the lock${by}`,
    'shared-token': `${twice}, because both had the same token, so the second one passed as the holder${by}. Use a new random token for each call`,
    'no-majority': `${twice}, because a client began its job with the lock on only a minority of the servers. It needs more than half of all servers, also if some do not answer`,
    'job-not-awaited': `${twice}, because the lock is released as soon as its job has begun${by}. Wait for the end of the job: await job()`,
    'released-early': `${twice}, because the lock is released after ${time}, although its job is still running${by}. Keep the lock until the job has ended`,
    'late-release': `${twice}, because a late release deleted the lock of the next holder${by}. ${ownOnly}`,
    'repeated-release': `${twice}, because a command ran twice after its answer was lost, and deleted the lock of the next holder${by}. ${ownOnly}`,
    'deletes-lock': `${twice}, because a client removed or shortened a lock that another client had${by}`,
    'overwrites-lock': `${twice}, because a command took the lock although another client had it${by}${isPlainSet ? '. Test and take the lock in one step: SET key token NX PX 10000' : ''}`,
    'short-lease': `${twice}, because a command let the key live for only ${time}, which is less than the TTL${by}`,
    'false-extension': `${twice}, because extend reported success, although its client did not have the lock for another TTL`,
    'client-clocks': `${twice}, because the clocks of the app servers differ. Let ${server} decide when a lock expires, and not the clocks of the clients`,
    'shared-session': `${twice}, because both used the same PostgreSQL session, and a session can take its own advisory lock again${by}. Each holder needs a connection of its own for the whole job, such as pool.connect() gives, and no pooler in transaction mode`,
    'no-transaction': `${twice}, because the lock lasts only until the end of its transaction, and no transaction was open during the job${by}. Send BEGIN first on the same connection, and COMMIT after the job`,
    'server-lost-lock': `${twice}, because a server forgot the lock before its lease had ended. Only fencing tokens protect the data then`,
    'granted-late':
      'a client got the lock, although its lease had already ended. Read the clock again when the answer arrives, and give the lock back if too little time is left',
    'late-write':
      'a client wrote its result after the next client had got the lock. No lock can prevent this. Let the storage check fencing tokens',
    'renewal-stops': `the lock stopped extending its lease while the job was running${command === undefined ? `, although ${server} answered` : `, after one renewal had failed${by}. Go on after an error`}`,
    'renewal-missing-after-wait': 'after a client had waited for the lock, its lease was not extended in time',
    'renewal-without-effect': `a job lost its lock, because the renewal has no effect${by}`,
    'renewal-too-rare': `a job that takes longer than the TTL loses the lock, because the lease is extended only every ${long}. Extend it several times per TTL, such as every third of the TTL`,
    'fence-not-growing':
      'a fencing token was not larger than the one before, so the storage cannot know which client is the newest',
    'fence-expires': `the fencing tokens began again after a pause of ${time}. The storage then refuses the new client. A counter of fencing tokens must never expire`,
    'never-expires': `the lock never expires, so nobody gets it again if its client does not release it${by === '' ? '' : `. This command left the key without an expiry${by}`}. Set the expiry in the command that takes the lock: SET key token NX PX 10000`,
    'row-never-expires': `the row of the lock never expires, so nobody gets the lock again if its client dies. Clients were refused also after lockbench had made the row four years old${by}. Store the end of the lease, and let the statement that takes the lock replace an expired row. If a periodic job deletes old rows, add --accept row-never-expires`,
    'lease-grows': `each renewal makes the lease longer${by}. After a long job, the lock of a dead client stays for ${time}. Set the time that is left to one TTL`,
    'wrong-unit': `the lock of a dead client stays for ${long}, because the TTL is in milliseconds, but the lock uses it as seconds${by}${forRedis('In Redis, use PX and PEXPIRE, and not EX and EXPIRE')}`,
    'renewal-goes-on': `the lock is still extended although nobody works, so nobody else gets it again${by}`,
    'never-released': `after a job has failed, its lock is extended for ever${by}. Stop the renewal and release the lock in a finally block`,
    'extended-by-others': `a lock that nobody releases never expires as long as clients ask for it, because each refused attempt extends it${by}. Only the attempt that gets the lock may set its expiry`,
    'never-granted': `a client waited for ${long} without asking again, although nobody had the lock`,
    'never-returns': `a call had not returned ${long} after its job, although ${server} answered${by}`,
    'locked-out': `a client did not get the lock for ${long}, although nobody worked${by}`,
    'unlock-on-other-connection': `the lock stays after its job, because lock and unlock were sent on different connections of a pool${by}. Only the session that has an advisory lock can release it. Use one connection for both, such as pool.connect() gives, and no pooler in transaction mode`,
    'needs-all-servers': 'nobody gets the lock while a minority of the servers is down',
    'lost-script': `nobody gets the lock any more after Redis has forgotten its scripts, which happens at each restart${by}. If EVALSHA fails with NOSCRIPT, send the script with EVAL`,
    crashes:
      error?.startsWith('the lock ') === true
        ? thrown.slice(2)
        : `an error that nobody handles ends the program${thrown}`,
    stuck: `a call never ends if its connection dies. Set a timeout${server === 'Redis' ? ', such as commandTimeout of ioredis' : server === 'PostgreSQL' ? ', such as query_timeout of pg' : ''}`,
    'blocks-itself': 'keys of refused attempts block the lock until they expire. Release them after each attempt',
    'never-reconnects': 'after a connection has broken, its process never gets the lock again',
    'release-fails': `after a fault is over, the release still fails, so locks stay until they expire${by}`,
    'release-without-effect': 'the release has no effect. The lock is free only when its TTL ends',
    'kept-after-job': `after a job has ended, the lock stays for another ${time}${by}`,
    'kept-after-failure': `if a job fails, its lock stays for ${time}. Release it in a finally block`,
    'kept-after-death': `if a client dies, its lock is free again after ${time}`,
    'long-lease': `if a client dies, its lock stays for more than ${time}, although the TTL is shorter`,
    'works-after-disconnect':
      'the lock ends with its connection. After a connection had broken, its job went on beside the next holder. Only fencing tokens protect the data then',
    'lost-wake-up': `a waiting client missed the message about a release, and slept for ${time}`,
    'slow-recovery': `after a fault, clients were refused for ${time}, although nobody had the lock`,
    leak: finding.leak === undefined ? '' : leakText(finding.leak),
    'unusual-name': 'nobody gets a lock whose name is long and has blanks, quotes and line breaks',
    'no-renewal': 'a job that takes longer than the TTL loses the lock, because the lease is not extended',
    'fixed-renewal': `the lease is extended every ${time}, whatever the TTL is. Use a TTL that is several times as long`,
    'fixed-lease': `the lock ignores the TTL. It expires after ${time}`,
    'no-stories': `tested in real time, with fewer stories, because ${reason}`,
    'other-servers': serverUseText(finding) ?? '',
    'unused-servers': serverUseText(finding) ?? '',
  };
  if (finding.isForeignWrite === true)
    return `a command changed the lock of another client, whose lease was valid${by}`;
  return [texts[name], ...likelyCauses(finding)].join('. ');
}

function likelyCauses({ answer, hints = [] }: LockFinding): readonly string[] {
  const texts = {
    'one-process':
      'Both callers share a process. If your lock elects one process as the leader, wrap it as docs/recipes.md shows',
    'no-fault':
      'This happened without any fault. If it is intended: lockbench tests only locks with one holder, and no semaphores or shared locks',
  };
  return [
    ...(answer === undefined
      ? []
      : [
          `The likely cause: acquire returned ${answer}, and every truthy result counts as the lock. Return null if the lock is busy`,
        ]),
    ...hints.map((hint) => texts[hint]),
  ];
}

/** Returns the `lockbench simulate` command that reproduces a finding. Null if there is none. */
export function replayOf({ story, lockWords }: LockFinding): string | null {
  if (story === undefined || lockWords === undefined) return null;
  return commandLine(
    `simulate ${[...lockWords, '--story', story.text ?? String(story.number)].map(shellQuoted).join(' ')}`,
  );
}

/** Returns the description of a lock's bug, the bug's name in brackets, and a command that reproduces the bug. */
export function mistakeText(finding: LockFinding): string {
  const replay = replayOf(finding);
  const text = `${lockFindingText(finding)}${finding.name === 'story' ? '' : ` [${finding.name}]`}`;
  return replay === null ? text : `${text}. To see what happens: ${replay}`;
}

/** Returns the `lockbench init` command that generates a correct lock for these servers. Empty if there is none. */
export function codeHint(backend: BackendName, topology: TopologyKind): readonly string[] {
  const design = backend === 'postgres' ? 'postgres-lease' : topology === 'quorum' ? 'redlock' : 'single';
  const hasCode =
    backend === 'postgres' || (backend === 'redis' && topology !== 'sentinel' && topology !== 'redis-cluster');
  return hasCode ? [`To get a correct lock for your app: ${commandLine(`init lock.ts --like ${design}`)}`] : [];
}

export function eventText({ atMs, text, line, file }: StoryEvent): string {
  return `${(atMs / 1000).toFixed(3)} s  ${text}${line === null ? '' : `  (${file === undefined ? 'line ' : `${file}:`}${line})`}`;
}

const parts: Readonly<Record<LockTestPart, string>> = {
  'long-jobs': 'jobs that take longer than the TTL',
  'late-release': 'releases after the end of the lease',
  'dead-client': 'clients that die',
  'failed-jobs': 'jobs that fail',
  waiting: 'clients that wait',
  faults: 'faults, because the processes of the lock crash early, or its stories have no result',
};

export function untestedText(untested: readonly LockTestPart[]): string {
  return `not decided: ${inWords(untested.map((part) => parts[part]))}`;
}

const topologies: Readonly<Record<string, string>> = {
  sentinel: 'a failover (run with --topology sentinel --fault kill:primary@1s)',
  'redis-cluster': 'a Redis Cluster (--topology redis-cluster)',
};

/** Describes which faults the search for bugs has tried, and which it has left out. */
export function coverageText(coverage: Coverage, hasMistake: boolean): string {
  const { steps, faults, singles, pairs, randomStories, undecided, time } = coverage;
  // Only faults are shown by their names, because no option takes the name of a plot.
  const leftOut = coverage.leftOut
    .filter((name) => !(name in topologies))
    .map((name) => (name in faultKinds ? name : `the plot "${name.replaceAll('-', ' ')}"`));
  const all = `${faults} ${plural(faults, 'fault')} at each of ${formatCount(steps)} steps`;
  const isWhole = singles[0] === singles[1];
  const tried = [
    isWhole ? all : `${formatCount(singles[0])} of the ${formatCount(singles[1])} stories with ${all}`,
    ...(pairs[0] === 0
      ? []
      : [
          `${pairs[0] >= pairs[1] ? 'all' : formatCount(pairs[0])} ${pairs[0] >= pairs[1] ? '' : 'of '}${formatCount(pairs[1])} pairs of faults`,
        ]),
    ...(randomStories === 0 ? [] : [`${formatCount(randomStories)} random stories`]),
  ];
  const missing = [
    ...(pairs[0] === 0 ? ['pairs of faults'] : []),
    ...(leftOut.length > 4 ? [...leftOut.slice(0, 3), `${leftOut.length - 3} other plots and faults`] : leftOut),
    ...coverage.leftOut.flatMap((name) => topologies[name] ?? []),
  ];
  return [
    `tried ${inWords(tried)} in ${time} time: ${hasMistake ? 'no other mistake' : 'no mistake'}`,
    ...(coverage.isRenewalUnseen === true
      ? ['The search never saw a renewal, because the lease is too long to wait for in real time']
      : []),
    ...(undecided === 0 ? [] : [`${formatCount(undecided)} ${plural(undecided, 'story', 'stories')} had no result`]),
    ...(missing.length === 0 ? [] : [`Not tried: ${inWords(missing)}`]),
  ].join('. ');
}

/**
 * Returns a line for each finding that is not a bug. A crashed client's lock is reported only if it stays for more than
 * two TTLs, because a shorter time is normal.
 */
export function noteTexts({ findings, ttlMs }: Pick<LockTest, 'findings' | 'ttlMs'>): readonly string[] {
  return findings
    .filter(({ name, isMistake, ms = 0 }) => !isMistake && (name !== 'kept-after-death' || ms > 2 * ttlMs))
    .flatMap((one) =>
      one.isAccepted !== true ? lockFindingText(one) : one.story?.mistake == null ? [] : `accepted: ${one.name}`,
    );
}

/** Returns a sentence for each bug in a lock. If the lock has no bugs, returns the test coverage and the notes. */
export function lockTestSentences(test: LockTest): readonly string[] {
  const { findings, untested, coverage } = test;
  const mistakes = findings.filter(({ isMistake }) => isMistake);
  if (mistakes.length > 0) return mistakes.map(mistakeText);
  return [
    ...(untested.length > 0 ? [untestedText(untested)] : []),
    ...(coverage === undefined ? [] : [coverageText(coverage, false)]),
    ...noteTexts(test),
  ];
}

/** Returns the report's notes about a user's lock, such as the test coverage. Does not include its bugs. */
export function lockNotes(strategy: string, test: LockTest): readonly string[] {
  const hasMistake = test.findings.some(({ isMistake }) => isMistake);
  const texts = hasMistake ? test.findings.flatMap((one) => serverUseText(one) ?? []) : lockTestSentences(test);
  return texts.map((text) => withFullStop(`${strategy}: ${text}`));
}
