/** The parts of a simulation's report that locks and application tests share. */
import { backends } from '../../backends/registry.js';
import { countOf } from '../../base/words.js';
import { exitCodes, type Simulation } from '../../contract/index.js';
import type { Page, JunitCase } from '../shared/page.js';
import table from '../table.js';

/** Returns the exit code of a simulation that was not interrupted. */
export function simulationExitCode({ findings, isDecided }: Simulation): number {
  if (findings.some(({ isMistake }) => isMistake)) return exitCodes.violation;
  return isDecided ? exitCodes.ok : exitCodes.invalid;
}

export function versionsText({ versions }: Simulation): string {
  return Object.entries(versions)
    .map(([name, version]) => (name in backends ? version : `${name} ${version}`))
    .join(', ');
}

export function commonFields(
  simulation: Simulation,
  exitCode: number,
  test: Omit<JunitCase, 'group' | 'outcome'>,
): Omit<Page, 'title' | 'verdict' | 'answer' | 'intro' | 'blocks' | 'csvTable'> {
  const { strategy, stories, versions, findings, isDecided } = simulation;
  const withoutBug = isDecided ? 'passed' : 'skipped';
  const outcome = findings.some(({ isMistake }) => isMistake) ? 'failure' : withoutBug;
  return {
    repeat: null,
    environment: '',
    startedAt: null,
    partial: null,
    folder: null,
    document: simulation,
    suites: [
      {
        name: strategy,
        summary: countOf(stories, 'test case'),
        durationMs: 0,
        properties: { ...versions, exitCode },
        cases: [{ ...test, group: 'check', outcome }],
      },
    ],
    points: [],
  };
}

/** Returns the short report as an assertion message. It has no code frames, because test reports get shared. */
export function messageOf(page: Page): string {
  return table.render(page, { columns: 100, colour: false, brief: true }).trimEnd();
}
