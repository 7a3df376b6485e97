/** The files whose bugs `npm test` must notice, without their extension. */
export const coreFiles: Readonly<Record<string, readonly string[]>> = {
  'SETNX, failover and Redlock': ['strategies/setnx', 'strategies/single', 'strategies/failover', 'strategies/redlock'],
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
    'src/base/arrivals',
  ],
  histograms: ['src/measure/record/histogram', 'src/measure/record/hdr'],
  overlaps: [
    'src/judge/checks/mutual-exclusion',
    'src/judge/checks/mutual-exclusion-recheck',
    'src/judge/checks/shared/overlaps',
    'src/measure/record/cell',
  ],
  thresholds: ['src/measure/metrics/thresholds', 'src/plan/resolve-thresholds'],
  outages: [
    'src/measure/metrics/outage',
    'src/measure/run/outages/account',
    'src/measure/run/outages/find-outages',
    'src/measure/run/outages/grant-gaps',
    'src/measure/run/outages/unsent',
  ],
  zones: ['src/base/zones', 'src/plan/resolve-zones', 'src/backends/redis/redis-zones'],
};
