import { expect, it } from 'vitest';
import { markOf } from '../../base/placeholders.js';
import type { Excerpt } from '../../contract/index.js';
import type { TrafficEvent } from '../worker/traffic-log.js';
import { outageExcerpt, overlapExcerpt } from './excerpts.js';

type Kind = TrafficEvent['kind'];

function event(kind: Kind, client: number | null, fromMs: number, untilMs: number | null, more = {}): TrafficEvent {
  const times = { startNs: fromMs * 1e6, endNs: untilMs === null ? null : untilMs * 1e6 };
  return { kind, client, key: 0, text: '', reply: '', repeats: 0, ...times, ...more };
}
const sent = (text: string, reply: string, ms: number, tookMs = 0.1, more = {}) =>
  event('command', null, ms, ms + tookMs, { text, reply, ...more });
const trafficOf = (...events: TrafficEvent[][]) => ({ events, clientsPerWorker: 2, windowNs: [0, 5e9] as const });
const textsOf = (excerpt: Excerpt | null) =>
  excerpt?.lines.map(({ who, text, count }) => `${who.join()} ${text} ×${count}`);

const first = [
  sent('DEL KEY', '1', 5),
  event('acquire', 1, 10, 12),
  event('acquire', 0, 10.5, 11),
  sent('GET KEY', 'nil', 10.1),
  sent('GET other', 'nil', 10.15, 0.1, { key: 9 }),
  sent('SET KEY', 'OK', 11),
  event('job', 1, 12, 20),
];
const second = [
  event('acquire', 2, 10.2, 13),
  sent('GET KEY', 'nil', 10.3),
  sent('SET KEY', 'OK', 11.5),
  event('job', 2, 13, 21),
  sent('DEL KEY', '1', 21),
];
const overlap = { key: 0, atNs: 13e6, inside: 1, entering: 2 };

it('shows the calls of two holders from their last attempts to the overlap', () => {
  expect(textsOf(overlapExcerpt([{ ...overlap, atNs: 1e6 }, overlap], trafficOf(second, first)))).toEqual([
    'w0.1 calls acquire ×1',
    'w0 GET KEY → nil ×1',
    'w1.0 calls acquire ×1',
    'w1 GET KEY → nil ×1',
    'w0 SET KEY → OK ×1',
    'w1 SET KEY → OK ×1',
    'w0.1 starts its job ×1',
    'w1.0 starts its job ×1',
  ]);
  expect(overlapExcerpt([overlap], trafficOf(first))).toBeNull();
});

it('names the client of a command only if its worker has no other', () => {
  const alone = { ...trafficOf([event('busy', 3, 10, 10), sent('GET KEY', 'nil', 11)]), clientsPerWorker: 1 };
  expect(textsOf(outageExcerpt({ fromMs: 0, untilMs: 2000 }, alone))?.at(-1)).toBe('w3.0 GET KEY → nil ×1');
});

it('shows a reply that came after an acquire had failed, and collapses only equal replies', () => {
  const own = [
    event('job', 0, 1, 2),
    event('job', 0, 20, 22),
    event('acquire', 1, 30, 50),
    sent('SET KEY', 'OK', 30, 94),
    event('error', 1, 50, 50, { text: 'timed out' }),
    sent('SET KEY', 'nil', 130, 0.1, { repeats: 900 }),
    sent('SET KEY', 'OK', 2100),
    event('job', 0, 2101, 2103),
    sent('DEL KEY', '1', 2103),
  ];
  const other = [event('job', 2, 0, 1), sent('SET KEY', 'nil', 200)];
  expect(textsOf(outageExcerpt({ fromMs: 30, untilMs: 2101 }, trafficOf(own, other)))).toEqual([
    'w0.0 starts its job ×1',
    'w0 SET KEY → OK after 94.0ms, when an acquire had already failed ×1',
    'w0.1 acquire throws timed out ×1',
    'w0,w1 SET KEY → nil ×902',
    'w0 SET KEY → OK ×1',
    'w0.0 starts its job ×1',
  ]);
});

it('does not link a slow reply to an acquire that failed on another key', () => {
  const events = [sent('SET KEY', 'OK', 30, 94), event('error', 1, 50, 50, { text: 'timed out', key: 9 })];
  expect(textsOf(outageExcerpt({ fromMs: 0, untilMs: 2000 }, trafficOf(events)))?.[0]).toBe(
    'w0 SET KEY → OK after 94.0ms ×1',
  );
});

it.each([
  [[], 'which has not returned after 4.90s. Its worker sends nothing for 4.90s'],
  [
    [sent('SET KEY', 'nil', 110), sent('SET KEY', 'nil', 210), sent('DEL KEY', '0', 2100)],
    '. For 2.00s, its worker sends only SET',
  ],
  [[sent('DEL KEY', 'no reply', 101, 4899)], 'calls release, which has not returned after 4.90s ×1'],
])('says what the worker of a hanging release sends: %#', (commands, text) => {
  const events = [event('release', 0, 100, null), ...commands];
  expect(textsOf(outageExcerpt({ fromMs: 100, untilMs: 5000 }, trafficOf(events)))?.[0]).toContain(text);
});

it('stores the start and the end of a long excerpt', () => {
  const events = Array.from({ length: 100 }, (_, at) => sent('INCR KEY', String(at), at));
  const { lines, omitted } = outageExcerpt({ fromMs: 0, untilMs: 100 }, trafficOf(events))!;
  expect([lines.length, omitted, lines.slice(-4).map(({ atMs }) => atMs)]).toEqual([60, 40, [56, 97, 98, 99]]);
});

it('numbers the values of all workers, and leaves open those that differ among the repeats of a line', () => {
  const set = (token: string, ms: number) => sent(`SET ${markOf('shared')} ${markOf(token)}`, 'nil', ms);
  const traffic = trafficOf(
    [event('release', 0, 5, 900), set('a', 10), set('b', 20)],
    [event('busy', 2, 40, 40), sent(`DEL ${markOf('c')} ${markOf('shared')}`, '0', 30)],
  );
  expect(textsOf(outageExcerpt({ fromMs: 0, untilMs: 1000 }, traffic))?.slice(0, 3)).toEqual([
    expect.stringContaining('its worker sends only SET'),
    'w0 SET <1> ? → nil ×2',
    'w1 DEL <2> <1> → 0 ×1',
  ]);
});
