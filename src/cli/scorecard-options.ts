/** The load of `lockbench scorecard`: the options that describe it, such as `--rate`, and the code that must carry it. */
import { writeFileSync } from 'node:fs';
import { join, resolve as absolute } from 'node:path';
import { commandLine } from '../base/command-line.js';
import { omit } from '../base/omit.js';
import { shellQuoted } from '../base/shell-text.js';
import { formatSettingMs } from '../base/units.js';
import { LockbenchError, type Load, type LockSettings, type Plan } from '../contract/index.js';
import { openCatalogue } from '../plan/catalogue.js';
import { resolvePlan } from '../plan/resolve.js';
import { defaultTtlMs } from '../contract/plan.js';
import { ttlFor } from '../scorecard/load-limits.js';
import { usualWaitMs, type WrittenCode } from '../scorecard/load.js';
import { runOptions, type RawOptions } from '../plan/options.js';
import { parsedOption, type Args } from './args.js';
import { codeLike, isDesign } from './generated-lock.js';
import { packagesAbove } from './init.js';
import { givenOptions } from './make-plan.js';

const example = 'Example: scorecard --clients 50 --hold 20ms --rate 300 --keys 20 --latency 1ms';
const fileExample = "Example: scorecard --load requests.csv --threshold 'wait.p99<250ms'";
const benchmarkOptions = [
  'load',
  'columns',
  'where',
  'duration',
  'wait',
  'threshold',
  'rate',
  'hold',
  'think',
  'keys',
  'key-choice',
  'clients',
  'latency',
  'zones',
];

/** Returns the options of the benchmark that recorded traffic, a threshold or zones need. Null without them. */
export function benchmarkOptionsOf(given: RawOptions, hasFile: boolean): RawOptions | null {
  const { threshold, rate, zones } = given;
  if (!hasFile && threshold === undefined && zones === undefined) return null;
  if (!hasFile && rate === undefined && threshold !== undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      'in a scorecard, --threshold applies to a load. Add --load FILE or --rate',
      fileExample,
    );
  refuseSeveralRates(rate);
  return Object.fromEntries(Object.entries(given).filter(([name]) => benchmarkOptions.includes(name)));
}

/** Returns the plan of that benchmark, with a TTL that outlasts its jobs. */
export function benchmarkPlanOf(options: RawOptions, resolve: (options: RawOptions) => Plan): Plan {
  const jobs = resolve({ ...omit(options, 'threshold'), strategy: 'single', ttl: '24h' });
  const plan = resolve({ ...options, ttl: `${Math.max(defaultTtlMs, ttlFor(jobs))}ms` });
  const ofOneLock = plan.thresholds.find(({ strategy }) => strategy !== null);
  if (ofOneLock !== undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `a scorecard holds all locks to the same limits, but ${ofOneLock.text} is only for ${ofOneLock.strategy}`,
      'Remove the name of the lock from the threshold.',
    );
  const outage = plan.thresholds.find(({ metric }) => metric.startsWith('outage'));
  if (outage === undefined) return plan;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `the scorecard cannot check ${outage.text}, because its fault tests use short timers. Thresholds apply only to the load`,
    `Check it with your own timers: ${commandLine(`--fault failover --threshold ${shellQuoted(outage.text)}`)}`,
  );
}

function refuseSeveralRates(rate: RawOptions[string]): void {
  if (!/max|,|\.\./.test(String(rate))) return;
  const message = `--rate: got ${JSON.stringify(String(rate))}, expected one number of jobs per second`;
  throw new LockbenchError('BAD_ARGUMENT', message, example);
}

/**
 * Returns the load that the user described. Null without `--rate`.
 * @param resolve Parses and validates benchmark options.
 */
export function loadOf(args: Args, resolve: (options: RawOptions) => Plan): Load | null {
  const { rate, hold, keys = 1, latency, load, think, 'key-choice': choice } = givenOptions(args);
  const clients = parsedOption(args, 'clients') ?? runOptions['clients']!.default;
  const needless = ['duration', 'wait', 'columns', 'where'].find((name) => args[name] !== undefined);
  if (needless !== undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `in a scorecard, --${needless} needs --load FILE or --threshold`,
      fileExample,
    );
  if (rate === undefined) {
    const given = ['clients', 'hold', 'keys', 'key-choice', 'load', 'think', 'latency'].find(
      (name) => args[name] !== undefined,
    );
    if (given === undefined) return null;
    throw new LockbenchError('BAD_ARGUMENT', `--${given} describes a load, which also needs --rate`, example);
  }
  refuseSeveralRates(rate);
  const plan = resolve({
    strategy: 'single',
    rate,
    hold,
    keys,
    latency,
    load,
    think,
    'key-choice': choice,
    ttl: '24h',
    wait: '24h',
  });
  const { holdSpread, keyChoice, load: shape } = plan;
  if (keyChoice === 'own')
    throw new LockbenchError(
      'BAD_ARGUMENT',
      'the scorecard does not support --key-choice own, because no job would ever wait for another',
      'Use uniform, zipf or hot.',
    );
  if (think !== undefined && shape !== 'bursts')
    throw new LockbenchError(
      'BAD_ARGUMENT',
      'in a scorecard, --think only sets the interval between bursts',
      'Add --load bursts.',
    );
  return {
    clients: Number(clients),
    holdMs: plan.holdMs,
    ...(holdSpread && { holdSpread }),
    rateHz: plan.rateHz!,
    ...((shape === 'random' || shape === 'bursts') && { shape }),
    ...(shape === 'bursts' && { burstMs: plan.thinkMs }),
    keys: plan.keys,
    ...(keyChoice !== 'uniform' && { keyChoice }),
    latencyMs: plan.latencyMs,
  };
}

/** Writes the code of `init --like` for this project into a folder, without its types. Null if the lock has no such code. */
export async function writeCode(
  folder: string,
  design: string,
  { retryMs, waitMs = usualWaitMs }: Partial<LockSettings>,
  seed: number,
): Promise<WrittenCode | null> {
  if (!isDesign(design)) return null;
  const file = join(folder, `${design}-code.mjs`).replace(/^(?![./])/, './');
  const installed = new Set(Object.keys(packagesAbove(absolute())));
  const code = codeLike(design, file, installed, { retryMs, waitMs });
  // ioredis 4 has only a default export, which later versions have too.
  writeFileSync(file, code.lock.replace('import { Redis }', 'import Redis'));
  const options = Object.fromEntries(Object.entries(code.options!).map(([name, value]) => [name, String(value)]));
  const catalogue = await openCatalogue({ ...options, strategy: file });
  const wait = waitMs === usualWaitMs ? '' : ` --wait ${formatSettingMs(waitMs)}`;
  const retry = retryMs === undefined ? '' : ` --retry ${formatSettingMs(retryMs)}`;
  const command = commandLine(`init lock.ts --like ${design}${retry}${wait}`);
  return { command, file, options, resolve: (raw) => resolvePlan(raw, catalogue, seed) };
}
