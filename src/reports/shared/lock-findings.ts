/** Formats the findings about a lock as sentences. Shows a cure only if a replay has proven it. */
import { basename } from 'node:path';
import type {
  Coverage,
  Leak,
  Origin,
  LockFinding,
  LockFindingName,
  LockRule,
  LockTest,
  LockTestPart,
  StoryEvent,
} from '../../contract/index.js';
import { commandLine, withFullStop } from '../../base/command-line.js';
import { documentPath } from '../../base/documents.js';
import { isMistakeName, mistakeRules, ruleTexts } from '../../contract/finding-names.js';
import { formatCount, formatLease, formatMs } from '../../base/units.js';
import { serverUseText } from '../../user-code/server-use.js';
import { shellQuoted } from '../../base/shell-text.js';
import { faultKinds } from '../../judge/stories/faults.js';
import { inWords, plural } from './text.js';
import type { BackendName, TopologyKind } from '../../contract/index.js';
import { postgresCondition } from './advice.js';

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

/** Describes one bug or note about a lock, and its proven cure. The text does not contain the name of the lock. */
export function lockFindingText(finding: LockFinding): string {
  return [finding.text ?? factText(finding) ?? storedText(finding), ...cureTexts(finding)].join('. ');
}

/** Describes what lockbench has measured about a lock without a story. Null for all other findings. */
function factText(finding: LockFinding): string | null {
  const time = formatLease(finding.ms ?? 0);
  const texts: Partial<Readonly<Record<LockFindingName, string>>> = {
    'kept-after-death': `if a client dies, its lock is free again after ${time}`,
    'long-lease': `if a client dies, its lock stays for more than ${time}, although the TTL is shorter`,
    'no-renewal': 'a job that takes longer than the TTL loses the lock, because the lease is not extended',
    'fixed-renewal': `the lease is extended every ${time}, whatever the TTL is, so the stories use a longer TTL`,
    'fixed-lease': `the lock ignores the TTL. It expires after ${time}, so the stories use that lease`,
    'longer-ttl': `with a TTL of 1s, the lock expires only after ${time}, so the stories use that time as their TTL`,
    'session-lock': 'it takes a lock of the session, which a pooler in transaction mode breaks, such as PgBouncer',
    'no-stories': `tested in real time, with fewer stories, because ${finding.reason}`,
  };
  return finding.leak === undefined ? (texts[finding.name] ?? serverUseText(finding)) : leakText(finding.leak);
}

/** The rules for the names of older versions that are no rule themselves. */
const storedRules: Readonly<Record<string, LockRule>> = {
  'renewal-too-rare': 'renewal-stops',
  'wrong-unit': 'never-expires',
  'never-granted': 'locked-out',
  'lost-script': 'locked-out',
  'release-fails': 'kept-after-job',
  'release-without-effect': 'kept-after-job',
  'kept-after-failure': 'kept-after-job',
};

/** Describes a finding of an older version, which has stored no sentence. */
function storedText({ name, story, place, command, error, ms }: LockFinding): string {
  const rule = name === 'story' ? (story?.mistake ?? 'overlap') : isMistakeName(name) ? mistakeRules[name] : name;
  const facts = [place, command ?? error, ms === undefined ? undefined : formatMs(ms)].filter(
    (one) => one !== undefined,
  );
  return `${ruleTexts[storedRules[rule] ?? (rule as LockRule)]}${facts.length === 0 ? '' : ` (${facts.join(': ')})`}`;
}

function cureTexts({ cure }: LockFinding): readonly string[] {
  if (cure === undefined) return [];
  const together = cure.isAlone ? '' : ' and the other cure of this report';
  return [
    cure.kind === 'owner-check'
      ? `With an owner check at ${cure.place}${together}, these stories pass: the server must run the command only if the key holds a token of this call`
      : `With the expiry in the command at ${cure.place}${together}, these stories pass: set it in the same step, as SET key token NX PX 10000 does`,
  ];
}

/** Returns the sentence that links the names of findings to their page. */
export function namesHint(findings: readonly LockFinding[]): string {
  return `What the name in brackets means: ${documentPath('findings.md')}#${findings[0]!.name}`;
}

/** Returns the `lockbench simulate` command that reproduces a finding. Null if there is none. */
export function replayOf({ story, lockWords }: LockFinding): string | null {
  if (story === undefined || lockWords === undefined) return null;
  // Only a benchmark can search on the user's own server.
  if (lockWords.includes('--postgres'))
    return commandLine(`--strategy ${lockWords.map(shellQuoted).join(' ')} --verbose`);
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

/** Returns the `lockbench init` command that generates a lock for these servers. Empty if there is none. */
export function codeHint(backend: BackendName, topology: TopologyKind): readonly string[] {
  const onRedis: Partial<Record<TopologyKind, string>> = { quorum: 'redlock', sentinel: 'failover-sentinel' };
  const design = backend === 'postgres' ? 'postgres-lease' : (onRedis[topology] ?? 'single');
  const hasCode = backend === 'postgres' || (backend === 'redis' && topology !== 'redis-cluster');
  const condition = backend === 'postgres' ? ` (${postgresCondition})` : '';
  return hasCode
    ? [`To generate a lock for your app${condition}: ${commandLine(`init lock.ts --like ${design}`)}`]
    : [];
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
  sentinel: 'a failover (a benchmark with --topology replicated --fault failover)',
  'redis-cluster': 'a Redis Cluster (--topology redis-cluster)',
};

/** Describes which faults the search for bugs has tried, and which it has left out. */
export function coverageText(coverage: Coverage, hasFinding: boolean): string {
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
    `tried ${inWords(tried)} in ${time} time: ${hasFinding ? 'no other mistake' : 'no mistake'}`,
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
  const usualMs = findings.some(({ name }) => name === 'longer-ttl') ? Infinity : 2 * ttlMs;
  return findings
    .filter(({ name, isMistake, ms = 0 }) => !isMistake && (name !== 'kept-after-death' || ms > usualMs))
    .flatMap((one) =>
      one.isAccepted !== true
        ? `${lockFindingText(one)}${one.rule === undefined ? '' : ` [${one.name}]`}`
        : one.story?.mistake == null
          ? []
          : `accepted: ${one.name}`,
    );
}

/** Returns the notes that explain an unusual TTL in the stories. Unlike other notes, they also stand beside a mistake. */
export function ttlNotes(findings: readonly LockFinding[]): readonly string[] {
  return findings
    .filter(({ name }) => ['fixed-lease', 'fixed-renewal', 'longer-ttl'].includes(name))
    .map(lockFindingText);
}

const gravestFirst: readonly LockFindingName[] = ['never-reconnects', 'works-after-disconnect', 'kept-after-failure'];

/** Returns the notes that lead a report, although they change no exit code. */
export function graveNotes(findings: readonly LockFinding[]): readonly LockFinding[] {
  if (findings.some(({ isMistake }) => isMistake)) return [];
  return gravestFirst.flatMap((name) => findings.find((one) => one.name === name && one.isAccepted !== true) ?? []);
}

/** Returns a sentence for each bug in a lock. If the lock has no bugs, returns its notes, and last what was tried. */
export function lockTestSentences(test: LockTest): readonly string[] {
  const { findings, untested, coverage } = test;
  const mistakes = findings.filter(({ isMistake }) => isMistake);
  if (mistakes.length > 0) return [...mistakes.map(mistakeText), ...ttlNotes(findings)];
  const grave = graveNotes(findings);
  return [
    ...grave.map(mistakeText),
    ...(untested.length > 0 ? [untestedText(untested)] : []),
    ...noteTexts({ ...test, findings: findings.filter((one) => !grave.includes(one)) }),
    ...(coverage === undefined ? [] : [coverageText(coverage, grave.length > 0)]),
  ];
}

/** Returns the report's notes about a user's lock, such as the test coverage. Does not include its bugs. */
export function lockNotes(strategy: string, test: LockTest): readonly string[] {
  const hasMistake = test.findings.some(({ isMistake }) => isMistake);
  const texts = hasMistake
    ? [...ttlNotes(test.findings), ...test.findings.flatMap((one) => serverUseText(one) ?? [])]
    : lockTestSentences(test);
  return texts.map((text) => withFullStop(`${strategy}: ${text}`));
}

/** Returns those of `lockNotes` that must stand before any figure. */
export function leadingNotes({
  strategy,
  lockTest,
}: {
  readonly strategy: string;
  readonly lockTest?: LockTest;
}): readonly string[] {
  return lockTest === undefined ? [] : lockNotes(strategy, lockTest).slice(0, graveNotes(lockTest.findings).length);
}
