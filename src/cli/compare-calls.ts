/** `lockbench compare FILE --against REVISION` for a file of calls. */
import { dirname, resolve } from 'node:path';
import { compareCalls, type CallsAgainstPlan } from '../apps/compare/compare-calls.js';
import { callCosts } from '../apps/compare/document.js';
import { Problems } from '../plan/problems.js';
import { readOptions } from '../plan/read-options.js';
import { resolveCostThresholds } from '../plan/resolve-thresholds.js';
import { checkOut, errorInCopy, fileIn, movedVariables, type CheckoutOptions } from '../plan/revisions/checkout.js';
import { workTreeOf } from '../plan/revisions/git.js';
import { isInside, realPath } from '../plan/revisions/links.js';
import { firstDifference } from '../plan/revisions/same-files.js';
import { callsAgainstPage } from '../apps/reports/comparison/calls-page.js';
import { parsedOption, textOption, type Args } from './args.js';
import { planCalls } from './calls-options.js';
import { simulateCommand } from './simulate-options.js';
import { showProgress } from './simulate.js';
import type { PreparedCommand } from './step.js';
import { chooseReports, saveAndPublish } from './write-reports.js';
import { callCostKinds } from '../contract/index.js';

export async function prepareCallsAgainst(
  path: string,
  name: string,
  args: Args,
  options: CheckoutOptions,
): Promise<PreparedCommand> {
  const reports = await chooseReports(args, false);
  const forMs = Number(parsedOption(args, 'budget') ?? 0);
  const candidate = { ...planCalls(path, args, Object.keys(callCostKinds)), ...(forMs > 0 && { forMs }) };
  const problems = new Problems();
  const thresholds = resolveCostThresholds(
    readOptions({ threshold: args['threshold'] }, problems).threshold ?? [],
    callCosts,
    problems,
  );
  problems.throwIfAny();
  // The copy gets packages of its own, because `setup` can run a program that writes into them.
  const checkout = await checkOut(dirname(candidate.file), name, { ...options, isBase: true, runsCommand: true });
  const { commit, tip, root, packages } = checkout;
  const file = await fileIn(checkout, candidate.file);
  const sql =
    candidate.sql !== null && isInside(root, realPath(candidate.sql))
      ? await fileIn(checkout, candidate.sql)
      : candidate.sql;
  const out = textOption(args, 'out');
  const plan: CallsAgainstPlan = {
    facts: {
      strategy: candidate.label,
      revision: { name, commit, ...(tip !== commit && { tip }) },
      workTree: await workTreeOf(root),
      packages,
      whyNoBaseline: file === null ? `${name} does not have ${path} yet` : null,
      accepted: candidate.accepted,
      isIdentical: file !== null && firstDifference(checkout, resolve(out)) === null,
      replay: simulateCommand(path, args),
    },
    baseline:
      file === null ? null : { ...candidate, file, sql, env: { ...movedVariables(checkout), ...candidate.env } },
    candidate,
    thresholds,
    inconclusiveFails: parsedOption(args, 'inconclusive') === 'fail',
  };
  return {
    plan,
    locks: [],
    async run(progress, interruption, onReport) {
      const document = await compareCalls(plan, {
        out,
        observer: progress,
        signal: interruption.signal,
        interruptedExitCode: () => interruption.exitCode(),
        explain: (error) => errorInCopy(checkout, error),
        onProgress: showProgress(progress),
      });
      progress.end();
      const page = callsAgainstPage(document);
      onReport?.(page);
      return saveAndPublish(reports, page, document.exitCode, (text) => progress.note(text));
    },
  };
}
