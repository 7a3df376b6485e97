/** Parses the options of `lockbench scorecard` that describe the user's expected load, such as `--rate`. */
import { LockbenchError, type Load, type Plan } from '../contract/index.js';
import { otherOptions, type RawOptions } from '../plan/options.js';
import { parsedOption, type Args } from './args.js';
import { givenOptions } from './make-plan.js';

const example = 'Example: scorecard --clients 50 --hold 20ms --rate 300 --keys 20 --latency 1ms';

/**
 * Returns the load that the user described. Null without `--rate`.
 * @param resolve Parses and validates benchmark options.
 */
export function loadOf(args: Args, resolve: (options: RawOptions) => Plan): Load | null {
  const { rate, hold, keys = 1, latency } = givenOptions(args);
  const clients = parsedOption(args, 'clients') ?? otherOptions['clients']!.default;
  if (rate === undefined) {
    const given = ['clients', 'hold', 'keys', 'latency'].find((name) => args[name] !== undefined);
    if (given === undefined) return null;
    throw new LockbenchError('BAD_ARGUMENT', `--${given} describes a load, which also needs --rate`, example);
  }
  if (/max|,|\.\./.test(String(rate)))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--rate: got ${JSON.stringify(String(rate))}, expected one number of jobs per second`,
      example,
    );
  const plan = resolve({ strategy: 'single', rate, hold, keys, latency, ttl: '24h', wait: '24h' });
  return {
    clients: Number(clients),
    holdMs: plan.holdMs,
    rateHz: plan.rateHz!,
    keys: plan.keys,
    latencyMs: plan.latencyMs,
  };
}
