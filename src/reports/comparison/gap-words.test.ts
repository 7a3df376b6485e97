import { expect, it } from 'vitest';
import { omit } from '../../base/omit.js';
import type { Growth } from '../../contract/growth.js';
import type { CostName } from '../../contract/index.js';
import type { AgainstDocument, RealTimePart } from '../../measure/compare/against-document.js';
import { changed, compared, version, type Counted } from './against.testing.js';
import { gapLines, lostReasons } from './gap-words.js';
import { lockReportOf } from './lock-changes.js';

function lacking(names: readonly CostName[], whyMissing: string, growth: Partial<Growth> = {}): Counted {
  const whole = version({}, growth);
  return { ...whole, costs: { ...whole.costs!, values: omit(whole.costs!.values, ...names), whyMissing } };
}

const [keys, heap, scripts] = ['growth.names.keys', 'growth.names.heap', 'growth.names.scripts'] as const;
const figure = { name: keys, small: 1, large: 8, grows: false };
const counted = version({}, { figures: [figure] });
const measured: RealTimePart[] = [
  {
    keys: 'free',
    verdict: 'equivalent',
    why: '',
    metrics: [],
    violations: { baseline: 0, candidate: 0 },
    folder: null,
  },
];
const acceptedWait = compared(version(), version({ 'cost.wait': [9000] }), 'cost.wait=9ms');
const onlyUncontended = 'Skipped: contended throughput, because higher costs were accepted';

it.each<[string, AgainstDocument, string[]]>([
  ['everything is counted', compared(counted, counted), []],
  [
    'main lacks further costs',
    compared(lacking(['cost.bytes', 'cost.wait', 'cost.leaks'], 'it uses TLS'), lacking(['cost.bytes'], 'it uses TLS')),
    [
      'Not counted: cost.bytes, because it uses TLS',
      'Not counted: cost.wait and cost.leaks on main, because it uses TLS',
    ],
  ],
  [
    'growths are missing for two reasons',
    compared(version(), version({}, { missing: { [heap]: 'it hung', [scripts]: 'it crashed', [keys]: 'it hung' } })),
    [`Not counted: ${keys} and ${heap}, because it hung`, `Not counted: ${scripts}, because it crashed`],
  ],
  [
    'the verdict names a lost cost, but not a lost growth',
    compared(counted, lacking(['cost.bytes'], 'it uses TLS', { missing: { [keys]: 'it hung' } })),
    [`Not counted: ${keys}, because it hung`],
  ],
  [
    'a real server has counted no growth',
    changed(
      {},
      {
        baseline: null,
        candidate: omit(lacking(['cost.wait'], 'it uses etcd'), 'growth'),
        costs: acceptedWait.exact.costs.map((one) => ({ ...one, baseline: null, verdict: 'unknown' })),
      },
    ),
    ['Not counted: cost.wait and scaling, because it uses etcd'],
  ],
  [
    'an older result has no growth',
    changed({}, { baseline: omit(version(), 'growth') }),
    ['Not counted: scaling on main, because this result lacks it'],
  ],
  [
    'two counts were cut off',
    changed(
      {},
      {
        candidate: version(
          {},
          {
            figures: [
              { ...figure, isAtLeast: true },
              { ...figure, name: heap },
              { ...figure, name: scripts, large: 70, isAtLeast: true },
            ],
          },
        ),
      },
    ),
    [`Cut off: counting stopped at a limit for ${keys} (over 8) and ${scripts} (over 70)`],
  ],
  [
    'an accepted cost does not slow down an uncontended acquire',
    changed({ realTime: measured }, {}, acceptedWait),
    [onlyUncontended],
  ],
  [
    'an accepted cost allows a third more time',
    changed(
      { realTime: measured },
      {},
      compared(version({ 'cost.roundTrips': [3] }), version({ 'cost.roundTrips': [4] }), 'cost.roundTrips=4'),
    ),
    [`${onlyUncontended}. They also allow the uncontended acquire to be 1.3 times slower`],
  ],
  ['another failure has ended the comparison', { ...acceptedWait, exitCode: 4 }, []],
])('tells the gaps if %s', (_, document, sentences) => {
  expect(gapLines(lockReportOf(document)).map(({ label, text }) => `${label}: ${text}`)).toEqual(sentences);
});

it('names the simulated clock as the reason for a version without costs', () => {
  const document = compared(version(), { ...version(), costs: null });
  expect(lostReasons(lockReportOf(document))).toEqual([
    expect.stringMatching(/^cost.roundTrips, .* cannot run on a simulated clock$/),
  ]);
});

it('gives each scaling metric that can no longer be counted its own reason', () => {
  const before = version({}, { figures: [keys, scripts, heap].map((name) => ({ ...figure, name })) });
  const now = version({}, { missing: { [keys]: 'it hung', [scripts]: 'it crashed', [heap]: 'it hung' } });
  expect(lostReasons(lockReportOf(compared(before, now)))).toEqual([
    `${keys} and ${heap} can no longer be counted, because it hung`,
    `${scripts} can no longer be counted, because it crashed`,
  ]);
});
