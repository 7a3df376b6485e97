/**
 * Writes the reports of a command: to standard output, to the files that `--report` names, and to the summary page of a
 * GitHub Actions job.
 */
import { withUnwrittenReport } from '../reports/shared/assessment.js';
import { appendFileSync, existsSync, statSync, truncateSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { commandLine, typedName } from '../base/command-line.js';
import { sanitizeForTerminal, visible } from '../base/terminal-text.js';
import { shellQuoted } from '../base/shell-text.js';
import { loadPlugin } from '../user-code/plugins.js';
import { writeWholeFile } from '../base/whole-file.js';
import { LockbenchError, exitCodes } from '../contract/index.js';
import { makeFolder } from '../measure/record/run-folder.js';
import type { Page, Reporter, ReportStyle } from '../reports/shared/page.js';
import type { Args } from './args.js';
import { isStoredResult, whyKept } from './kept-files.js';
import { formatNamed, formatOfFile, reportHint, splitReport, unusedPath } from './report-files.js';
import { replaceReport } from './replace-report.js';
import { terminalStyle, print, write } from './terminal.js';
import { readSource } from '../reports/shared/code-frame.js';
import { statusLines } from '../reports/shared/status.js';
import { withBlocked } from '../reports/shared/blocked.js';
import { dotenvNotes } from '../user-code/dotenv.js';
import { blockedTexts, forgetBlocked } from '../user-code/warnings.js';

export interface Reports {
  readonly printed: Reporter;
  readonly files: readonly ReportFile[];
  readonly brief: boolean;
  /** True if the run has just tested the files on disk, so the terminal may show code frames. Default: false */
  readonly isLive?: boolean;
  /** Replaces the page's blocks in the terminal only. These may quote the logs of the user's code. */
  readonly terminalBlocks?: Page['blocks'];
}

interface ReportFile {
  readonly reporter: Reporter;
  readonly path: string;
}

const htmlFileIn = (folder: string): string => join(folder, 'report.html');

/** @param home The folder of the report. Its links are relative, so that the results can be moved or shared as a whole. */
function fileStyle(home: string): ReportStyle {
  const addressOf = (file: string): string => `./${relative(home, file).split('/').map(encodeURIComponent).join('/')}`;
  const linkTo = (folder: string) => (existsSync(htmlFileIn(folder)) ? addressOf(htmlFileIn(folder)) : null);
  return { columns: 100, colour: false, linkTo };
}
const formatsForPeople: ReadonlySet<string> = new Set(['table', 'markdown', 'github']);

/** Loads the report formats that the user chose. Throws if a format needs latency histograms and there are none. */
export async function chooseReports(args: Args, hasHistograms: boolean): Promise<Reports> {
  const find = async (name: string): Promise<Reporter> => {
    const reporter = await loadPlugin<Reporter>('reporter', name);
    if (reporter.needs === undefined || hasHistograms) return reporter;
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `the report format ${name} needs recorded latencies, but this command does not record any`,
      'This format works only with a benchmark and with the commands check and report, and only if no option has several values.',
    );
  };
  const format = typeof args['format'] === 'string' ? args['format'] : 'table';
  if (formatOfFile(format) !== null)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--format: got ${JSON.stringify(format)}, expected the name of a format`,
      `To write a file, use --report ${unusedPath(format)}`,
    );
  const printed = await find(formatNamed(format));
  const texts = [args['report']].flat().filter((one): one is string => typeof one === 'string');
  const files: ReportFile[] = [];
  for (const text of texts) {
    const { format: name, path, isBare } = splitReport(text);
    const refusal = (why: string, hint = reportHint()): LockbenchError =>
      new LockbenchError('BAD_ARGUMENT', `--report: got ${JSON.stringify(text)}, but ${why}`, hint);
    if (isBare && isStoredResult(path))
      throw refusal('this is a stored result', `To show it: ${commandLine(`report ${shellQuoted(path)}`)}`);
    if (isBare && /\.\w+[,=]/.test(basename(path))) throw refusal('expected one file, or FORMAT=PATH');
    if (name === null) throw refusal('the name of the file does not show its format. Write FORMAT=PATH');
    const reporter = await find(name);
    const kept = whyKept(path, args);
    const wrong = kept === null ? pathProblem(path, files) : `${kept}, and the report would replace it`;
    if (wrong !== null) throw refusal(wrong);
    files.push({ reporter, path });
  }
  return { printed, files, brief: args['verbose'] !== true };
}

function pathProblem(path: string, files: readonly ReportFile[]): string | null {
  if (path === '') return 'expected FORMAT=PATH';
  if (path.endsWith('/') || isFolder(path)) return 'the path of a report must be a file, not a folder';
  const taken = files.find((other) => resolve(other.path) === resolve(path));
  return taken === undefined ? null : `lockbench already writes the report ${taken.reporter.name} to this file`;
}

function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    // The path cannot be read, so it is not a folder. If the path is wrong, writing the report fails later with a clear
    // message.
    return false;
  }
}

/**
 * Writes all reports. Returns `exitCode`, or an error code if the command succeeded but a report could not be written.
 */
export async function publish(
  reports: Reports,
  page: Page,
  exitCode: number,
  onNote: (text: string) => void,
): Promise<number> {
  const { printed, files, brief, isLive, terminalBlocks } = reports;
  const written = files.filter((file) => writeReport(file, page, onNote));
  if (written.length < files.length && exitCode === exitCodes.ok) {
    // The files that were written must not say PASS either.
    const rest = { ...reports, files: written };
    return publish(rest, withUnwrittenReport(page), exitCodes.environment, onNote);
  }
  await reportToGithub(page, printed.name === 'github', onNote);
  const shown = printed.name === 'table' && terminalBlocks !== undefined ? { ...page, blocks: terminalBlocks } : page;
  const text = printed.render(shown, {
    ...terminalStyle(process.stdout, process.env),
    brief,
    ...(isLive && { readSource }),
  });
  // The format `github` consists of commands for GitHub Actions, which must not be escaped.
  await (printed.name === 'github' ? write(text) : print(text));
  const conclusion = page.answer.slice(0, 1);
  if (page.verdict.kind === 'status') conclusion.unshift(...statusLines(page.verdict.status));
  // Standard output often goes to a file or a program. The log of a failed job must still show the reason.
  if (exitCode !== exitCodes.ok && !formatsForPeople.has(printed.name)) for (const line of conclusion) onNote(line);
  return exitCode;
}

/**
 * Writes one report file. Returns false instead of throwing if this fails, so that the other reports are still written.
 */
function writeReport({ reporter, path }: ReportFile, page: Page, onNote: (text: string) => void): boolean {
  try {
    const text = reporter.render(page, fileStyle(dirname(path)));
    makeFolder(dirname(path));
    replaceReport(path, text);
    return true;
  } catch (error) {
    onNote(`the report ${reporter.name} could not be written to ${path}: ${(error as Error).message}`);
    return false;
  }
}

/**
 * In GitHub Actions, adds the report to the job summary and prints annotations.
 * @param isAnnotated True if the annotations were already printed.
 */
async function reportToGithub(page: Page, isAnnotated: boolean, onNote: (text: string) => void): Promise<void> {
  const { GITHUB_STEP_SUMMARY: summary = '', GITHUB_ACTIONS: isGithub } = process.env;
  if (summary !== '') {
    const bytes = existsSync(summary) ? statSync(summary).size : 0;
    try {
      appendFileSync(summary, `${await renderAs('markdown', page)}\n`);
      onNote('the report was also added to the summary of this GitHub job');
    } catch (error) {
      // Remove an incomplete report, but keep what earlier steps of the job have written.
      if (existsSync(summary)) truncateSync(summary, bytes);
      onNote(`the report could not be added to the summary of this GitHub job: ${(error as Error).message}`);
    }
  }
  if (isGithub === 'true' && !isAnnotated) process.stderr.write(await renderAs('github', page));
}

/**
 * Saves the report of a new run as Markdown and HTML in its folder, and then writes all other reports. Returns
 * `exitCode`, or an error code if the command succeeded but a report could not be written.
 */
export async function saveAndPublish(
  chosen: Reports,
  given: Page,
  exitCode: number,
  onNote: (text: string) => void,
): Promise<number> {
  const reports = { ...chosen, isLive: true };
  const page = withBlockedSoFar(given, chosen, onNote);
  const { folder } = page;
  if (folder === null) return publish(reports, page, exitCode, onNote);
  if (await saveReports(folder, page, onNote))
    return publish(reports, { ...page, htmlFile: htmlFileIn(folder) }, exitCode, onNote);
  if (exitCode !== exitCodes.ok) return publish(reports, page, exitCode, onNote);
  return publish(reports, withUnwrittenReport(page), exitCodes.environment, onNote);
}

/** Writes a report as Markdown and HTML into the folder of its run. Returns false if that fails. */
export async function saveReports(folder: string, page: Page, onNote: (text: string) => void): Promise<boolean> {
  try {
    writeWholeFile(join(folder, 'report.md'), await renderAs('markdown', page));
    writeWholeFile(htmlFileIn(folder), await renderAs('html', page, folder));
    return true;
  } catch (error) {
    onNote(`the report could not be saved in ${folder}: ${(error as Error).message}`);
    return false;
  }
}

/** Adds the variables that the user's code did not get, and what the guards have prevented since the previous report. */
function withBlockedSoFar(page: Page, { printed }: Reports, onNote: (text: string) => void): Page {
  const texts = blockedTexts();
  forgetBlocked();
  if (!formatsForPeople.has(printed.name)) texts.forEach(onNote);
  return withBlocked(withBlocked(page, dotenvNotes(), 'setup'), texts);
}

async function renderAs(name: string, page: Page, home = '.'): Promise<string> {
  return (await loadPlugin<Reporter>('reporter', name)).render(page, fileStyle(home));
}

export function noteOnStderr(text: string): void {
  process.stderr.write(sanitizeForTerminal(visible(`${typedName()}: ${text}\n`)));
}
