/** The files whose bugs `npm test` must notice, without their extension. */
import { readdirSync } from 'node:fs';

export interface Scope {
  readonly title: string;
  readonly sampleSize: number;
  readonly parts: Readonly<Record<string, readonly string[]>>;
}

const coreFiles: Scope['parts'] = {
  'SETNX, failover and Redlock': [
    'strategies/setnx',
    'strategies/single',
    'strategies/shared/single-session',
    'strategies/failover',
    'strategies/redlock',
  ],
  'their shared files': [
    'strategies/shared/lease',
    'strategies/shared/owner-commands',
    'strategies/shared/releases',
    'strategies/shared/scripts',
    'strategies/shared/send',
    'strategies/shared/unconfirmed-releases',
    'src/base/retry',
  ],
  'client loop and arrivals': [
    'src/measure/worker/contender',
    'src/measure/worker/contender-log',
    'src/measure/worker/open-schedule',
    'src/measure/worker/load/bursts',
    'src/measure/worker/load/closed',
    'src/measure/worker/load/random',
    'src/measure/worker/load/rate',
    'src/rules/arrivals',
  ],
  histograms: ['src/measure/record/histogram', 'src/measure/record/hdr'],
  overlaps: [
    'src/verify/checks/mutual-exclusion',
    'src/verify/checks/mutual-exclusion-recheck',
    'src/verify/checks/shared/overlaps',
    'src/measure/record/cell',
  ],
  thresholds: ['src/measure/metrics/thresholds', 'src/plan/resolve-thresholds'],
  outages: [
    'src/rules/outages',
    'src/measure/metrics/outage',
    'src/measure/run/outages/account',
    'src/measure/run/outages/find-outages',
    'src/measure/run/outages/grant-gaps',
    'src/measure/run/outages/unsent',
  ],
  zones: ['src/rules/zones', 'src/plan/resolve-zones', 'src/backends/redis/redis-zones'],
};

function allIn(folder: string): string[] {
  const names = readdirSync(new URL(`../../${folder}`, import.meta.url));
  return names.filter((name) => /(?<!test|testing)\.js$/.test(name)).map((name) => `${folder}/${name.slice(0, -3)}`);
}

const someIn = (folder: string, names: string): string[] => names.split(' ').map((name) => `${folder}/${name}`);

/** Leaves out the files that start servers and workers, which come before the records. */
const verdictFiles: Scope['parts'] = {
  'records to result': [
    ...someIn(
      'src/measure/run',
      'collect conclude summarise window grant-counts ranking usage failover/recovery-verdict',
    ),
    ...someIn('src/measure/record', 'counters request-series round'),
    ...allIn('src/measure/run/outages'),
    ...allIn('src/measure/metrics'),
  ],
  checks: [...allIn('src/verify/checks'), ...allIn('src/verify/checks/shared')],
  'result to report': [...allIn('src/reports/benchmark'), 'src/reports/table'],
  'compare and ci': [
    ...someIn(
      'src/measure/compare',
      'against-document allowance conclude cost-changes count-changes exact growth-changes judge noise stopping',
    ),
    ...allIn('src/reports/comparison'),
    'src/cli/ci',
  ],
  "the scorecard's choice": ['src/scorecard/choice', ...allIn('src/reports/scorecard')],
};

export const scopes = {
  core: { title: 'in the core of lockbench', sampleSize: 200, parts: coreFiles },
  verdicts: {
    title: 'on the way from records to reports and exit codes',
    sampleSize: 100,
    parts: verdictFiles,
  },
} satisfies Record<string, Scope>;
