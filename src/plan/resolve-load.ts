/** Reads the options that describe the load: the clients, their rate, and the length of their jobs. */
import { parseHold } from '../rules/hold.js';
import { neededContenders, sharesOneKey } from '../rules/needed-clients.js';
import { isPythonPackage } from '../base/python-packages.js';
import { acceptedContenders } from '../backends/registry.js';
import type { Hold, Plan } from '../contract/index.js';
import type { Catalogue } from './catalogue.js';
import type { Settings } from './measurements.js';
import type { RawOptions } from './options.js';
import type { Problems } from './problems.js';
import { defaultValues, readOptions, type GivenOptions } from './read-options.js';
import { isCommand } from './strategy-text.js';
import { replayedRequests } from '../user-code/traffic/traffic-file.js';

export interface TypedOptions {
  /** Has the first rate of a ramp, and no `hold`. */
  readonly typed: GivenOptions;
  /** Null unless the user has set `--hold`. */
  readonly hold: Hold | null;
  readonly ramp: Pick<Plan, 'rampToHz'>;
}

/** Reads all options, also those that take more than a number. */
export function readLoadOptions(raw: RawOptions, problems: Problems): TypedOptions {
  const [, first = raw['rate'], last] =
    /^\s*([\d.]*\d)\s*(?:\.{2,3}|[-–…])\s*(\S+)\s*$/.exec(String(raw['rate'])) ?? [];
  const parsed = raw['hold'] === undefined ? null : parseHold(String(raw['hold']));
  if (typeof parsed === 'string') problems.add('--hold', String(raw['hold']), parsed);
  const hold = typeof parsed === 'string' ? null : parsed;
  const typed = withClients(
    readOptions({ ...raw, rate: first, ...(parsed !== null && { hold: undefined }) }, problems),
    problems,
  );
  const rampToHz = readOptions({ rate: last }, problems).rate;
  if (rampToHz === undefined) return { typed, hold, ramp: {} };
  if (rampToHz <= typed.rate!)
    problems.add('--rate', String(raw['rate']), 'a ramp from a low rate to a higher one, such as 100..5000');
  if (typed.load === 'bursts')
    problems.refuse('--load', 'bursts', 'a ramp cannot have bursts. Use several rates, such as --rate 100,200,400');
  if (typed.operations !== undefined)
    problems.refuse('--operations', String(typed.operations), 'a ramp needs a fixed length. Use --duration');
  return { typed, hold, ramp: { rampToHz } };
}

/** Divides `--clients` evenly among the workers. */
function withClients(given: GivenOptions, problems: Problems): GivenOptions {
  const { clients, machines } = given;
  if (clients === undefined) return given;
  const usual = machines === undefined ? defaultValues.workers : 1;
  const workers = given.workers ?? [4, 3, 2, 1].find((count) => count <= usual && clients % count === 0)!;
  const all = workers * (machines ?? 1);
  const contenders = Math.ceil(clients / all);
  if (given.contenders !== undefined)
    problems.refuse(
      '--clients',
      String(clients),
      '--contenders is also set, which gives the number of clients per worker. Use only one of these two options',
    );
  else if (clients % all !== 0)
    problems.refuse(
      '--clients',
      String(clients),
      `each of the ${all} workers needs the same number of clients. Use --clients ${all * contenders}, or change --workers`,
    );
  return { ...given, workers, contenders };
}

export function resolveLoad(
  given: GivenOptions,
  catalogue: Catalogue,
  problems: Problems,
): Pick<Plan, 'load' | 'rateHz'> {
  const rateHz = given.rate ?? null;
  if (catalogue.trafficFile !== undefined) return { load: 'replay', rateHz };
  const load = given.load ?? (rateHz === null ? defaultValues.load : 'rate');
  const shape = problems.find('--load', load, 'load shape', catalogue.shapes);
  if (load === 'replay') problems.refuse('--load', load, 'a replay needs a file. Name it, such as --load requests.csv');
  else if (shape?.open === true && rateHz === null)
    problems.refuse('--load', load, 'this load model needs a request rate. Add one, such as --rate 500');
  if (shape?.open === false && rateHz !== null)
    problems.refuse(
      '--rate',
      String(rateHz),
      `--rate works only with --load rate, random or bursts, but --load ${load} is set`,
    );
  return { load, rateHz };
}

/** The values of these metrics depend on the number of clients. */
const fairnessMetrics = ['jain', 'starved'];
/** A lock in another language has one process for each client. */
const mostProcesses = 32;

/** Raises the default number of clients to what the rate needs. The user's own servers never get more clients unasked. */
export function withEnoughClients(plan: Settings, given: GivenOptions): Settings {
  const isFixed =
    given.contenders !== undefined ||
    plan.keyChoice === 'own' ||
    sharesOneKey(plan) ||
    Object.keys(plan.external).length > 0 ||
    plan.thresholds.some(({ metric }) => fairnessMetrics.includes(metric));
  if (isFixed) return plan;
  const hasProcesses = plan.strategies.some(
    ({ file, library }) => isCommand(file ?? '') || isPythonPackage(library ?? ''),
  );
  const processLimit = hasProcesses ? Math.floor(mostProcesses / plan.workers) : Infinity;
  const needed = neededContenders(plan, 0, replayedRequests(plan));
  const enough = Math.min(needed, acceptedContenders(plan), processLimit);
  return { ...plan, contenders: Math.max(plan.contenders, enough) };
}
