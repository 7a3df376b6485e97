/** Names a lock that is in several stored runs by what differs between them, as in "single (Valkey 8.1.1)". */
import { countOf } from '../../base/words.js';
import type { Result, RunResult } from '../../contract/index.js';
import { assignmentsOf } from '../../rules/env-values.js';
import { formatRetry } from '../../rules/retry-name.js';
import { faultNamesOf, loadHeadingWith } from './loads.js';
import { libraryOf } from './run-facts.js';
import { serverProgramsOf } from '../shared/tested-on.js';

export const shortCommit = (commit: string): string => commit.replace(/^(\w{7})\w*/, '$1');

interface Occurrence {
  readonly result: Result;
  readonly run: RunResult;
}

/** A name with more differences than this does not fit a table or a chart. */
const mostDifferences = 3;
/** The lengths of an ISO 8601 time up to the day, the minute and the second. */
const timeLengths = [10, 16, 19];

/** A result lists the servers of all its locks, so those of another backend are left out if possible. */
function serverVersionsOf({ result, run }: Occurrence): readonly string[] {
  const all = serverProgramsOf(result.environment);
  const own = all.filter((version) => version.toLowerCase().startsWith(run.backend));
  return own.length > 0 ? own : all;
}

function traitsOf(occurrence: Occurrence): readonly string[] {
  const { result, run } = occurrence;
  const { projectCommit, node, cores, cpu } = result.environment;
  return [
    ...serverVersionsOf(occurrence),
    ...(projectCommit === undefined ? [] : [shortCommit(projectCommit)]),
    libraryOf(run),
    countOf(run.nodes, 'server'),
    ...loadHeadingWith(run, faultNamesOf(run)).settings,
    `retry ${formatRetry(run.retry)}`,
    ...Object.entries(run.options).map(([name, value]) => `${name} ${value}`),
    ...assignmentsOf(run.envValues),
    countOf(cores, 'core'),
    countOf(run.workers, 'worker'),
    `Node ${node}`,
    cpu,
  ];
}

/** Returns a function that gives the tag of a lock's run, such as "Valkey 8.1.1". Empty if only one result has that lock. */
export function runTags(results: readonly Result[]): (own: Result, strategy: string) => string {
  const all = results.flatMap((result) =>
    result.runs.map((run) => ({ result, run, traits: traitsOf({ result, run }) })),
  );
  const described = all.map(({ result, run: { strategy }, traits }) => {
    const peers = all.filter(({ run }) => run.strategy === strategy);
    const differences = traits.filter((trait) => !peers.every((peer) => peer.traits.includes(trait)));
    return { result, strategy, text: differences.slice(0, mostDifferences).join(', ') };
  });
  return (own, strategy) => {
    const peers = described.filter((one) => one.strategy === strategy);
    const text = peers.find(({ result }) => result === own)?.text ?? '';
    const alike = peers.filter((one) => one.result !== own && one.text === text);
    if (alike.length === 0) return text;
    const timeOf = ({ startedAt }: Result, length: number): string => startedAt.slice(0, length).replace('T', ' ');
    const length = timeLengths.find((one) => alike.every(({ result }) => timeOf(result, one) !== timeOf(own, one)));
    const time = length === undefined ? `${timeOf(own, 10)}, run ${results.indexOf(own) + 1}` : timeOf(own, length);
    return text === '' ? time : `${text}, ${time}`;
  };
}
