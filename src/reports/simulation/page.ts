/** Builds the report of `lockbench simulate` for a lock: the verdict, a diagnostic per finding, and the coverage. */
import { countOf } from '../../base/words.js';
import { isBugName } from '../../contract/finding-names.js';
import { exitCodes, type LockFinding, type Simulation } from '../../contract/index.js';
import { formatCount } from '../../base/units.js';
import { clockText, coverageLines } from '../shared/coverage.js';
import type { LabelledLine } from '../shared/diagnostic-blocks.js';
import { diagnosticOf, traceTitle } from '../shared/diagnostic.js';
import { explainsTtl, graveNotes, lockFindingText, warningsOf } from '../shared/lock-findings.js';
import { type Block, type Page } from '../shared/page.js';
import { statusOf, type Status } from '../shared/status.js';
import { testedOnText } from '../shared/tested-on.js';
import { traceBlock } from '../shared/trace.js';
import { commonFields, messageOf, simulationExitCode, versionsText } from './common.js';
import { withFullStop } from '../../base/command-line.js';
import { statusVerdict } from '../shared/verdict.js';

const cronNote =
  'A short cron job that runs on several machines can run twice, because their clocks differ. To prevent that, let the lock expire instead of releasing it.';
const usualTtlMs = 1000;

const bugsOf = ({ findings }: Simulation): readonly LockFinding[] => findings.filter(({ isMistake }) => isMistake);
const warningsIn = ({ findings }: Simulation): readonly LockFinding[] => warningsOf({ findings, ttlMs: usualTtlMs });
const isReplay = ({ stories, coverage }: Simulation): boolean => stories === 1 && coverage.steps === 0;

function whyInconclusive(simulation: Simulation, exitCode: number): string | undefined {
  if (exitCode >= exitCodes.interrupted) return 'the simulation was interrupted';
  if (simulation.isDecided || bugsOf(simulation).length > 0) return undefined;
  if (simulation.stories === 0) return 'no test case ran';
  return simulation.whyNoEffect ?? "the lock's processes crashed early, or too many test cases had no result";
}

function lockStatus(simulation: Simulation, exitCode: number): Status {
  const { strategy: subject, findings, coverage } = simulation;
  const serious = graveNotes(findings).length;
  const accepted = findings.filter(({ name, isAccepted }) => isAccepted && isBugName(name)).length;
  const counts = {
    bug: bugsOf(simulation).length,
    'accepted bug': accepted,
    'serious warning': serious,
    warning: warningsIn(simulation).length - serious,
  };
  if (exitCode !== exitCodes.ok)
    return statusOf({ exitCode, subject, counts, result: counts.bug > 0 ? undefined : 'testing is incomplete' });
  const [run, all] = coverage.singles;
  const skipped = run < all ? [`${formatCount(all - run)} of ${countOf(all, 'single-fault test case')}`] : [];
  if (coverage.isRenewalUnseen) skipped.push('renewal');
  if (coverage.contendedAcquires === 0) skipped.push('real contention');
  return statusOf({
    exitCode,
    subject,
    result: `no ${accepted > 0 ? 'unaccepted ' : ''}bugs found${isReplay(simulation) ? ' in this test case' : ''}`,
    counts,
    skipped,
    inconclusive: coverage.undecided > 0 ? [countOf(coverage.undecided, 'test case')] : [],
  });
}

function answerOf(simulation: Simulation, exitCode: number): readonly string[] {
  const reason = whyInconclusive(simulation, exitCode);
  if (reason !== undefined) return [withFullStop(`Reason: ${reason}`)];
  const sentences = simulation.testedOn === undefined ? [] : [testedOnText(simulation.testedOn)];
  if (exitCode === exitCodes.ok) sentences.push('This does not prove that the lock is safe.');
  return sentences.length === 0 ? [] : [sentences.join(' ')];
}

/** Returns the warnings that the short report only names. Next to a bug, most are a distraction or its consequence. */
function foldedWarnings(simulation: Simulation): readonly LockFinding[] {
  return bugsOf(simulation).length === 0 ? [] : warningsIn(simulation).filter((one) => !explainsTtl(one));
}

function diagnostics(simulation: Simulation, command: string): readonly Block[] {
  const { findings, coverage, stories } = simulation;
  const bugs = bugsOf(simulation);
  const serious = graveNotes(findings);
  const accepted = findings.filter(
    ({ isAccepted, lockWords, story }) => isAccepted && (story ?? lockWords) !== undefined,
  );
  const folded = [...foldedWarnings(simulation), ...(stories === 1 ? [] : accepted)];
  return [...bugs, ...warningsIn(simulation), ...accepted].map((finding) =>
    diagnosticOf(finding, {
      command,
      label: serious.includes(finding) ? 'serious warning' : undefined,
      time: coverage.time,
      trace: finding === bugs[0] || stories === 1 ? 'shown' : 'detail',
      isDetail: folded.includes(finding),
    }),
  );
}

/** Returns the traces that belong to no finding. */
function otherTraces({ refusal, played, findings, coverage }: Simulation): readonly Block[] {
  if (refusal !== undefined) return [traceBlock(refusal, 'Trace of a stale write that the storage rejected', false)];
  if (played === undefined || findings.some(({ story }) => story !== undefined)) return [];
  return [traceBlock(played, traceTitle(coverage.time), false)];
}

function closingLines(simulation: Simulation, hints: readonly string[]): readonly LabelledLine[] {
  const { refusedWrites = 0 } = simulation;
  if (bugsOf(simulation).length > 0) return hints.map((text) => ({ label: 'Hint', text }));
  if (refusedWrites === 0) return [];
  const text = `The storage rejected ${countOf(refusedWrites, 'stale write')} with an outdated fencing token, so the data was protected. No lock can prevent stale writes on its own.`;
  return [{ label: 'Fenced', text }];
}

function testedLines({ coverage }: Simulation, scorecardCommand: string | null): readonly LabelledLine[] {
  if (scorecardCommand === null) return coverageLines(coverage);
  return [
    // The scorecard covers failovers, so they need no line of their own.
    ...coverageLines({ ...coverage, leftOut: coverage.leftOut.filter((name) => name !== 'sentinel') }),
    { label: 'Not tested', text: 'granted-late, which most locks have. To test it, add --fault pause-acquire' },
    { label: 'Not tested', text: 'failovers, and restarts that lose data. To test them:', code: scorecardCommand },
  ];
}

/**
 * Returns the result of a simulation as plain text, for the assertion message of a user's test.
 * @param command The command line that repeats the simulation
 */
export function simulationText(simulation: Simulation, command: string): string {
  return messageOf(simulationPage(simulation, simulationExitCode(simulation), command));
}

/** @param hints Advice to print if the lock has a bug. */
export function simulationPage(
  simulation: Simulation,
  exitCode: number,
  command: string,
  hints: readonly string[] = [],
  scorecardCommand: string | null = null,
): Page {
  const { findings, stories, coverage, runsCronJobsTwice } = simulation;
  const bugs = bugsOf(simulation);
  const reason = whyInconclusive(simulation, exitCode);
  const blocks = [...diagnostics(simulation, command), ...otherTraces(simulation)];
  const lines = closingLines(simulation, hints);
  if (lines.length > 0) blocks.push({ kind: 'lines', lines });
  if (reason === undefined && !isReplay(simulation))
    blocks.push({ kind: 'lines', lines: testedLines(simulation, scorecardCommand), isDetail: bugs.length > 0 });
  return {
    ...commonFields(simulation, exitCode, {
      name: 'simulation',
      message: bugs.map(lockFindingText).join('. ') || (reason ?? ''),
      evidence: bugs.at(0)?.story?.events?.map(({ text }) => text) ?? [],
    }),
    title: 'Simulation',
    verdict: statusVerdict(lockStatus(simulation, exitCode), graveNotes(findings).length === 0),
    answer: answerOf(simulation, exitCode),
    intro: [
      `Ran ${countOf(stories, 'test case')} ${clockText(coverage.time)} (${versionsText(simulation)}).`,
      `Data loss and clock faults on servers are injected only with ${coverage.time === 'real' ? '--strategy and ' : ''}--fault.`,
      ...(runsCronJobsTwice === true ? [cronNote] : []),
    ],
    blocks,
    csvTable: csvTableOf(simulation),
  };
}

function csvTableOf({ strategy, stories, found }: Simulation): Page['csvTable'] {
  return {
    columns: ['strategy', 'stories', 'mistake', 'trouble', 'story'],
    rows: [[strategy, stories, found?.mistake ?? null, found?.trouble ?? null, found?.number ?? null]],
  };
}
