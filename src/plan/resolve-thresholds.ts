/** Parses the option `--threshold`, such as `wait.p99<5ms`, and checks that the run measures this metric. */
import {
  costKinds,
  LockbenchError,
  thresholdOperators,
  type Plan,
  type StrategyPlan,
  type ThresholdPlan,
  type MetricUnit,
  type ThresholdOperator,
} from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { nearest } from '../user-code/plugins.js';
import { parseLimit } from '../rules/limits.js';
import { metricNamed, metrics, type Metric } from '../measure/metrics/metrics.js';
import type { Problems } from './problems.js';
import { isSoak } from '../rules/soak.js';
import { growthKinds } from '../contract/growth.js';
import { isLabelOf } from './library-defaults.js';

export interface MeasuredPlan {
  readonly strategies: readonly Pick<StrategyPlan, 'label' | 'topology' | 'calls' | 'env'>[];
  readonly trials: boolean;
  readonly rateHz: number | null;
  readonly extendEveryMs: number | null;
}

const ofOneCall = /^(response|wait|throughput|attempts|grants|errors|failed)\b/;
const option = '--threshold';

export function resolveThresholds(
  texts: readonly string[],
  plan: MeasuredPlan,
  problems: Problems,
): readonly ThresholdPlan[] {
  return texts.flatMap((text) => resolveThreshold(text, plan, problems) ?? []);
}

/** Parses the thresholds of `compare --against`, such as `pay:cost.hold<10ms`. */
export function resolveCostThresholds(
  texts: readonly string[],
  costs: Readonly<Record<string, { readonly unit: MetricUnit }>>,
  problems: Problems,
): readonly ThresholdPlan[] {
  return texts.flatMap((text): ThresholdPlan | [] => {
    const parsed = parseThreshold(text);
    if (parsed === null || !Object.hasOwn(costs, parsed.metric)) {
      problems.add(option, text, `a limit on one of these metrics: ${Object.keys(costs).join(', ')}`);
      return [];
    }
    const { label, metric, operator, value } = parsed;
    const { unit } = costs[metric];
    const limit = parseLimit(value, unit);
    if ('value' in limit)
      return {
        text,
        strategy: null,
        metric,
        operator,
        limit: limit.value,
        unit,
        ...(label !== null && { call: label }),
      };
    problems.add(option, text, `${limit.expected} for ${metric}`);
    return [];
  });
}

function resolveThreshold(text: string, plan: MeasuredPlan, problems: Problems): ThresholdPlan | null {
  // k6 writes p(99)<50, and means ms.
  const [, digits, condition] = /p\(([\d.]+)\)\s*(.*)/.exec(text) ?? [];
  if (digits !== undefined) {
    problems.refuse(
      option,
      text,
      `a percentile threshold needs a metric name and a unit. Did you mean 'wait.p${digits.replace('.', '')}${condition!.replace(/\d$/, '$&ms')}'?`,
    );
    return null;
  }
  const parsed = parseThreshold(text);
  if (parsed === null) {
    problems.add(option, text, thresholdFormat);
    return null;
  }
  const { operator, value } = parsed;
  const label = fullLabel(parsed.label, plan);
  const metric = metricNamed(parsed.metric);
  if (metric === undefined) {
    const names = metrics.map(({ name }) => name);
    const similar = nearest(parsed.metric, names);
    const suggestion = similar.length > 0 ? ` Did you mean ${similar.join(' or ')}?` : '';
    problems.refuse(
      option,
      text,
      `there is no metric ${parsed.metric}.${suggestion} To see all metrics: ${commandLine('list metrics')}`,
    );
    return null;
  }
  const limit = parseLimit(value, metric.unit);
  if ('expected' in limit) {
    problems.add(option, text, `${limit.expected} for ${metric.name}`);
    return null;
  }
  const missing = missingFor(metric, plan);
  if (missing !== null) problems.refuse(option, text, `${metric.name} is measured only with ${missing}`);
  const threshold = { text, strategy: label, metric: metric.name, operator, limit: limit.value, unit: metric.unit };
  const apps = plan.strategies.filter(({ calls }) => calls !== undefined).map((app) => app.label);
  if (apps.length === 0 || label === null || apps.includes(label)) {
    checkLocks(text, label, plan, problems);
    checkCounted(threshold, plan, problems);
    return threshold;
  }
  if (!ofOneCall.test(metric.name))
    problems.refuse(
      option,
      text,
      'a per-call threshold supports only the metrics response, wait, throughput, attempts, grants, errors and failed',
    );
  // The name of the call is checked when the app has loaded.
  const app = apps.find((one) => label.startsWith(`${one}:`));
  if (app !== undefined) return { ...threshold, strategy: app, call: label.slice(app.length + 1) };
  return { ...threshold, strategy: apps.length === 1 ? apps[0] : null, call: label };
}

function fullLabel(typed: string | null, { strategies }: MeasuredPlan): string | null {
  if (typed === null || strategies.some(({ label }) => label === typed)) return typed;
  return strategies.find(({ label }) => isLabelOf(typed, label))?.label ?? typed;
}

/** Refuses a limit on a cost for a lock whose costs are not counted, because the run could only fail. */
function checkCounted(
  { text, strategy, metric }: ThresholdPlan,
  { strategies }: MeasuredPlan,
  problems: Problems,
): void {
  if (!(metric in costKinds || metric in growthKinds)) return;
  const adapter = strategies.find(({ env }) => env !== undefined);
  const other = strategies.find(
    ({ label, env, topology }) =>
      env === undefined && (strategy === null ? topology.kind !== 'none' : strategy === label),
  );
  if (other === undefined) return;
  const advice =
    adapter === undefined
      ? 'Use roundTripsPerGrant or commandsPerGrant'
      : `Use --threshold '${adapter.label}:${text.replace(/^.*:/, '')}'`;
  problems.refuse(option, text, `${metric} is counted only for an adapter, and ${other.label} is none. ${advice}`);
}

function missingFor({ name }: Metric, { trials, rateHz, extendEveryMs }: MeasuredPlan): string | null {
  if (name === 'trialsViolated' && !trials) return '--trials';
  if (name.startsWith('sendDelay.') && rateHz === null) return '--rate';
  return name.startsWith('extend.') && extendEveryMs === null ? '--auto-extend or --extend-every' : null;
}

/** Reports an error if a threshold applies to no lock of the run, for example because of a spelling error. */
function checkLocks(text: string, label: string | null, { strategies }: MeasuredPlan, problems: Problems): void {
  if (strategies.length === 0) return;
  const labels = strategies.map((one) => one.label);
  if (label !== null) {
    if (labels.includes(label)) return;
    const similar = nearest(label, labels);
    const advice =
      similar.length > 0 ? `Did you mean ${similar.join(' or ')}?` : `The strategies are ${labels.join(', ')}`;
    problems.refuse(option, text, `this run has no strategy ${label}. ${advice}`);
  } else if (strategies.every(({ topology }) => topology.kind === 'none')) {
    problems.refuse(
      option,
      text,
      `a threshold for the strategy ${labels[0]} must be prefixed with its name. Use --threshold '${labels[0]}:${text}'`,
    );
  }
}

interface ThresholdText {
  readonly label: string | null;
  readonly metric: string;
  readonly operator: ThresholdOperator;
  readonly value: string;
}

const thresholdFormat = `METRIC OPERATOR VALUE, such as wait.p99<5ms or violations==0. The operators are ${thresholdOperators.join(' ')}`;

/**
 * Matches a threshold such as `single:wait.p99<5ms`. The text before the metric may contain colons and equals signs,
 * as in `single@retry=fixed:20ms`.
 */
const thresholdPattern = /^(?:(.+):)?\s*([A-Za-z0-9.]+)\s*(<=|>=|==|!=|<|>)\s*([^<>=!\s].*)$/;

function parseThreshold(text: string): ThresholdText | null {
  const match = thresholdPattern.exec(text);
  if (match === null) return null;
  const [, label, metric, operator, value] = match;
  return {
    label: label?.trim() ?? null,
    metric,
    operator: thresholdOperators.find((one) => one === operator)!,
    value: value.trim(),
  };
}

/** Throws if a threshold is about a load that the plan does not measure. */
export function refuseMissingLoad(plan: Plan): void {
  refuseMissingUncontended(plan);
  refuseMissingSoak(plan);
}

function refuseMissingSoak(plan: Plan): void {
  const threshold = plan.thresholds.find(({ metric }) => metric.endsWith('.growth'));
  if (threshold === undefined || plan.measurements.some(({ name, windowMs }) => isSoak(plan, name, windowMs))) return;
  throw new LockbenchError(
    'BAD_PLAN',
    `cannot use ${option} ${threshold.text}, because this run is no soak test`,
    'Measure one lock at a constant load, with a --duration of at least 10s, and without a fault, a ramp, a replay or --operations.',
  );
}

function refuseMissingUncontended({ thresholds, measurements }: Plan): void {
  const threshold = thresholds.find(({ metric }) => metricNamed(metric)?.isUncontended);
  if (threshold === undefined || measurements.some(({ name }) => name === 'free')) return;
  throw new LockbenchError(
    'BAD_PLAN',
    `cannot use ${option} ${threshold.text}, because this run has no uncontended phase`,
    `That phase runs only in a lock benchmark without --keys, --key-choice, --rate, --operations, --trials and --fault. For a threshold on your own load, use ${threshold.metric.replace('uncontended.', '')}.`,
  );
}
