/** Formats the findings about a lock as sentences. Shows a fix only if a replay has proven it. */
import { inWords } from '../../base/words.js';
import { isReportedWarning } from '../../rules/lock-warnings.js';
import { basename } from 'node:path';
import { ruleTexts } from '../../contract/finding-names.js';
import type {
  Leak,
  Origin,
  LockRule,
  LockFinding,
  LockFindingName,
  LockTest,
  LockTestPart,
} from '../../contract/index.js';
import { commandLine } from '../../base/command-line.js';
import { formatCount, formatLease } from '../../base/units.js';
import { serverUseText } from '../../user-code/server-use.js';
import { shellQuoted } from '../../base/shell-text.js';
import type { BackendName, TopologyKind } from '../../contract/index.js';
import { generatedFor, initCommandFor } from '../../rules/lock-sources.js';
import { postgresCondition, postgresConditionDocs } from './advice.js';
import { coverageText } from './coverage.js';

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

/** Describes a finding in one paragraph, without its fix and without the name of the lock. */
export function findingSentence(finding: LockFinding): string {
  return finding.text ?? factText(finding) ?? ruleTexts[finding.name as LockRule] ?? finding.name;
}

/** Describes a finding and its proven fix in one paragraph. */
export function lockFindingText(finding: LockFinding): string {
  const fix = fixText(finding);
  return fix === undefined ? findingSentence(finding) : `${findingSentence(finding)}. Fix: ${fix}`;
}

/** Describes what lockbench has measured about a lock without a test case. Null for all other findings. */
export function factText(finding: LockFinding): string | null {
  const time = formatLease(finding.ms ?? 0);
  const texts: Partial<Readonly<Record<LockFindingName, string>>> = {
    'kept-after-death': `if a holder crashes, its lock stays held for ${time}`,
    'long-lease': `if a holder crashes, its lock stays held for more than ${time}, although the TTL is shorter`,
    'no-renewal': 'the lease is never renewed, so a job that runs longer than the TTL loses the lock',
    'fixed-renewal': `the lease is renewed every ${time} regardless of the TTL, so the test cases use a longer TTL`,
    'fixed-lease': `the lock does not always use the TTL that it is given. In the test cases, its lease is ${time}`,
    'longer-ttl': `with a TTL of 1s, the lock expires only after ${time}, so the test cases use that time as their TTL`,
    'session-lock': 'it uses a session-level lock, which breaks behind a transaction-mode pooler such as PgBouncer',
    'no-stories': `tested on the wall clock, with fewer test cases, because ${finding.reason}`,
  };
  return finding.leak === undefined ? (texts[finding.name] ?? serverUseText(finding)) : leakText(finding.leak);
}

/** Describes the fix that a replay has proven. Undefined if there is none. */
export function fixText({ cure }: LockFinding): string | undefined {
  if (cure === undefined) return undefined;
  // NX would make a renewal fail, because the key exists.
  const example = cure.isRenewal ? 'by adding PX and the TTL to it' : 'as in SET key token NX PX 10000';
  const change =
    cure.kind === 'owner-check'
      ? `Store a random token in the key on each acquire, and run the command at ${cure.place} only if the token matches, in one atomic step`
      : `Set the expiry in the same command as the key at ${cure.place}, ${example}`;
  const changes = cure.isAlone ? 'this change' : 'all fixes in this report';
  return `${change}. With ${changes} simulated, the failing test cases pass. Your file was not modified`;
}

/** Returns the command that reproduces a finding. Null if there is none. */
export function replayOf({ story, lockWords, loadWords }: LockFinding): string | null {
  if (lockWords && loadWords) return commandLine(['--strategy', ...lockWords, ...loadWords].map(shellQuoted).join(' '));
  if (story === undefined || lockWords === undefined) return null;
  // Only a benchmark can search on the user's own server.
  if (lockWords.includes('--postgres'))
    return commandLine(`--strategy ${lockWords.map(shellQuoted).join(' ')} --verbose`);
  return commandLine(
    `simulate ${[...lockWords, '--story', story.text ?? String(story.number)].map(shellQuoted).join(' ')}`,
  );
}

/** Returns the description of a lock's bug, the bug's name in brackets, and a command that reproduces the bug. */
export function bugText(finding: LockFinding): string {
  const replay = replayOf(finding);
  const text = `${lockFindingText(finding)} [${finding.name}]`;
  return replay === null ? text : `${text}. Replay: ${replay}`;
}

/** Returns the `lockbench init` command that generates a lock for these servers. Empty if there is none. */
export function codeHint(backend: BackendName, topology: TopologyKind): readonly string[] {
  const design = generatedFor(backend, topology);
  if (design === null || topology === 'redis-cluster') return [];
  const condition = backend === 'postgres' ? ` (${postgresCondition}, see ${postgresConditionDocs()})` : '';
  return [`To generate a lock for your app${condition}: ${initCommandFor(design)}`];
}

const parts: Readonly<Record<LockTestPart, string>> = {
  'long-jobs': 'jobs that take longer than the TTL',
  'late-release': 'releases after the end of the lease',
  'dead-client': 'clients that crash',
  'failed-jobs': 'jobs that fail',
  waiting: 'clients that wait',
  faults: 'faults, because the lock crashed early or too many test cases had no result',
};

export const untestedParts = (untested: readonly LockTestPart[]): string =>
  inWords(untested.map((part) => parts[part]));

export function untestedText(untested: readonly LockTestPart[]): string {
  return `inconclusive: ${untestedParts(untested)}`;
}

/** Returns the warnings worth reporting, the serious ones first. */
export function warningsOf(test: Pick<LockTest, 'findings' | 'ttlMs'>): readonly LockFinding[] {
  const { findings } = test;
  const warnings = findings.filter((finding) => isReportedWarning(finding, test));
  return [...new Set([...graveNotes(findings), ...warnings])];
}

/** Returns a line for each warning and each accepted bug. */
export function noteTexts(test: Pick<LockTest, 'findings' | 'ttlMs'>): readonly string[] {
  const warnings = warningsOf(test);
  return test.findings.flatMap((one) => {
    if (warnings.includes(one)) return `${lockFindingText(one)}${one.rule === undefined ? '' : ` [${one.name}]`}`;
    return one.isAccepted && one.story?.mistake != null ? `accepted: ${one.name}` : [];
  });
}

/** Returns true for a warning that explains an unusual TTL in the traces. It is also shown alongside a bug. */
export function explainsTtl({ name }: LockFinding): boolean {
  return ['fixed-lease', 'fixed-renewal', 'longer-ttl'].includes(name);
}

function ttlNotes(findings: readonly LockFinding[]): readonly string[] {
  return findings.filter(explainsTtl).map(lockFindingText);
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
  const bugs = findings.filter(({ isMistake }) => isMistake);
  if (bugs.length > 0) return [...bugs.map(bugText), ...ttlNotes(findings)];
  const grave = graveNotes(findings);
  return [
    ...grave.map(bugText),
    ...(untested.length > 0 ? [untestedText(untested)] : []),
    ...noteTexts({ ...test, findings: findings.filter((one) => !grave.includes(one)) }),
    ...(coverage === null ? [] : [coverageText(coverage, grave.length > 0)]),
  ];
}
