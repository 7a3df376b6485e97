import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { LockbenchError, exitCodes } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { shellQuoted } from '../base/shell-text.js';
import { loadAppReport, runPage } from '../reports/benchmark/page.js';
import { severalRunsPage, type StoredRun } from '../reports/benchmark/several.js';
import { againstPage } from '../reports/comparison/against-page.js';
import { comparisonPage } from '../reports/comparison/page.js';
import { scorecardPage } from '../reports/scorecard/page.js';
import type { Page } from '../reports/shared/page.js';
import { sweepPage } from '../reports/sweep/page.js';
import { againstFile } from '../measure/compare/against-document.js';
import { sweepFile } from '../measure/sweeps/sweep.js';
import { scorecardFile } from '../scorecard/scorecard.js';
import { readComparison } from '../stored/comparison.js';
import { readAgainst } from '../stored/against.js';
import { readScorecard } from '../stored/scorecard.js';
import { readHistograms, readResult, withStoredFaultTexts } from '../stored/run.js';
import { readSweep, withFaultTextsOfRuns } from '../stored/sweep.js';
import type { Args } from './args.js';
import { chooseReports, noteOnStderr, publish } from './write-reports.js';
import { readVersion1 } from '../stored/file.js';
import { callsAgainstFile, type CallsAgainstDocument } from '../apps/compare/document.js';
import { callsAgainstPage } from '../apps/reports/comparison/calls-page.js';

export async function reportCommand(args: Args): Promise<number> {
  const given = [runFolder(args, 'report'), ...args._.slice(2)];
  // `report results/*` also names comparisons, sweeps and other files.
  const runs = given.filter((folder) => existsSync(join(folder, 'summary.json')) || !existsSync(folder));
  const folders = runs.length > 1 ? runs : given;
  for (const folder of given.filter((one) => !folders.includes(one)))
    noteOnStderr(`skipped ${folder}: not a benchmark run`);
  const reports = await chooseReports(args, true);
  const page = await (folders.length === 1 ? pageOf(folders[0]) : pageOfSeveral(folders));
  return publish(reports, page, exitCodes.ok, noteOnStderr);
}

async function pageOfSeveral(folders: readonly string[]): Promise<Page> {
  const stored = folders.map(storedRun);
  return severalRunsPage(stored, await loadAppReport(stored.flatMap(({ result }) => result.runs)));
}

function storedRun(folder: string): StoredRun {
  const kind = isComparison(folder) ? 'comparison' : isSweep(folder) ? 'parameter sweep' : null;
  if (kind === null)
    return { result: withStoredFaultTexts(readResult(folder), folder), histograms: () => readHistograms(folder) };
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `${folder} is a ${kind}, and a report of several folders can contain only benchmark runs`,
    `To see the ${kind}: ${commandLine(`report ${shellQuoted(folder)}`)}`,
  );
}

function isSweep(folder: string): boolean {
  return existsSync(join(folder, sweepFile));
}

function isComparison(folder: string): boolean {
  return ['compare.json', againstFile, callsAgainstFile].some((file) => existsSync(join(folder, file)));
}

/** Returns the report of a stored run, comparison, sweep or scorecard. */
export async function pageOf(folder: string): Promise<Page> {
  if (existsSync(join(folder, scorecardFile))) {
    const card = readScorecard(folder);
    return scorecardPage(card, card.exitCode ?? exitCodes.ok, '', folder);
  }
  if (isSweep(folder)) {
    const sweep = withFaultTextsOfRuns(readSweep(folder));
    return sweepPage(sweep, await loadAppReport(sweep.runs.flatMap(({ result }) => result?.runs ?? [])));
  }
  if (!isComparison(folder)) {
    const { result, histograms } = storedRun(folder);
    return runPage(result, { histograms, appReport: await loadAppReport(result.runs) });
  }
  if (existsSync(join(folder, againstFile))) return againstPage(readAgainst(folder));
  if (existsSync(join(folder, callsAgainstFile)))
    return callsAgainstPage({ ...readVersion1<CallsAgainstDocument>(folder, callsAgainstFile), folder });
  return comparisonPage(readComparison(folder));
}

export function runFolder(args: Args, command: string): string {
  const [, folder] = args._;
  if (folder !== undefined) return folder;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `lockbench ${command} needs the folder of a run`,
    `Example: ${commandLine(`${command} results/20260101T120000Z-redlock-42`)}`,
  );
}
