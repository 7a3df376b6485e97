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
  event('command', null, ms, ms + tookMs, {
    text,
    reply,
    isAccepted: !['nil', '0', 'no reply'].includes(reply),
    server: 0,
    ...more,
  });
const trafficOf = (...events: TrafficEvent[][]) => ({
  events,
  clientsPerWorker: 2,
  serverNames: ['master 1'],
  windowNs: [0, 5e9] as const,
});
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
    'w0 SET KEY → OK after 94.0ms ×1',
    'w0.1 acquire throws timed out ×1',
    'w0,w1 SET KEY → nil ×902',
    'w0 SET KEY → OK ×1',
    'w0.0 starts its job ×1',
  ]);
});

const decisiveOf = (excerpt: Excerpt | null) =>
  excerpt?.lines.filter(({ isDecisive }) => isDecisive).map(({ who, text, atMs }) => `${atMs} ${who.join()} ${text}`);

it('shows a hanging release and the repeats of a command until the last one, and does not interpret them', () => {
  const events = [
    event('release', 0, 100, null),
    sent('SET KEY', 'nil', 110, 0.1, { repeats: 180, lastNs: 990e6 }),
    sent('SET KEY', 'nil', 120),
  ];
  expect(outageExcerpt({ fromMs: 100, untilMs: 5000 }, trafficOf(events))?.lines).toMatchObject([
    { text: 'ends its job, calls release, which has not returned after 4.90s', isDecisive: true },
    { text: 'SET KEY → nil', count: 182, lastAtMs: 990 },
  ]);
});

it('stores the start of a long outage, the last accepted commands on the lock, and the acquire that ended it', () => {
  const refused = Array.from({ length: 100 }, (_, at) => sent(`GET KEY ${at}`, 'nil', at));
  const accepted = ['A', 'B', 'C', 'D'].map((name, at) => sent(`${name} KEY`, 'OK', 70.5 + at));
  const end = [
    sent('PING', 'PONG', 90, 0.1, { key: null }),
    event('acquire', 0, 100, 102),
    sent('SET KEY', 'OK', 101),
    event('job', 0, 102, 103),
  ];
  const excerpt = outageExcerpt({ fromMs: 0, untilMs: 102 }, trafficOf([...refused, ...accepted, ...end]))!;
  expect([excerpt.lines.length, excerpt.omitted, excerpt.lines[54].atMs]).toEqual([60, 47, 54]);
  expect(decisiveOf(excerpt)).toEqual([
    '71.5 w0 B KEY → OK',
    '72.5 w0 C KEY → OK',
    '73.5 w0 D KEY → OK',
    '101 w0 SET KEY → OK',
    '102 w0.0 starts its job',
  ]);
});

it('gives each winning acquire its own line, also in one worker and after an earlier job of the same client', () => {
  const set = (token: string, reply: string, ms: number) => sent(`SET KEY ${markOf(token)}`, reply, ms);
  const events = [
    event('acquire', 0, 1, 13),
    set('early', 'OK', 2),
    event('job', 1, 3, 4),
    event('acquire', 1, 10, 12),
    set('a', 'OK', 11),
    set('b', 'OK', 11.5),
    event('job', 1, 12, 20),
    event('job', 0, 13, 20),
  ];
  const excerpt = overlapExcerpt([{ ...overlap, entering: 0 }], trafficOf(events));
  expect(decisiveOf(excerpt)).toEqual([
    '11 w0 SET KEY <2> → OK',
    '11.5 w0 SET KEY <3> → OK',
    '12 w0.1 starts its job',
    '13 w0.0 starts its job',
  ]);
});

it('takes the last reply before a job as decisive even if it is nil, and a deletion by a third worker', () => {
  const own = [
    event('acquire', 1, 10, 12),
    sent('GET KEY', 'nil', 10.1),
    sent('SET KEY', 'OK', 10.5),
    sent('PING', 'PONG', 11, 5),
    event('job', 1, 12, 20),
  ];
  const other = [event('acquire', 2, 9, 13), sent('script KEY', 'nil', 12.7), event('job', 2, 13, 21)];
  const third = [
    event('busy', 4, 1, 1),
    sent('INCR KEY', '1', 11),
    sent('DEL KEY', '1', 12.5),
    sent('DEL KEY', '0', 12.6),
  ];
  expect(decisiveOf(overlapExcerpt([overlap], trafficOf(own, other, third)))).toEqual([
    '10.5 w0 SET KEY → OK',
    '12 w0.1 starts its job',
    '12.5 w2 DEL KEY → 1',
    '12.7 w1 script KEY → nil',
    '13 w1.0 starts its job',
  ]);
});

it('names the servers that gave each reply', () => {
  const set = (server: number, reply: string, ms: number) => sent('SET KEY', reply, ms, 0.1, { server });
  const events = [
    set(0, 'no reply', 1),
    set(1, 'nil', 1),
    set(2, 'nil', 1),
    event('acquire', 0, 8, 10),
    set(2, 'OK', 9),
    set(1, 'OK', 9),
    event('job', 0, 10, 11),
  ];
  const traffic = { ...trafficOf(events), serverNames: ['master 1', 'master 2', 'master 3'] };
  expect(textsOf(outageExcerpt({ fromMs: 0, untilMs: 10 }, traffic))).toEqual([
    'w0 SET KEY → no reply, on master 1 ×1',
    'w0 SET KEY → nil, on master 2 and master 3 ×2',
    'w0 SET KEY → OK, on master 2 and master 3 ×2',
    'w0.0 starts its job ×1',
  ]);
});

it('numbers the values of all workers, and leaves open those that differ among the repeats of a line', () => {
  const set = (token: string, ms: number) => sent(`SET ${markOf('shared')} ${markOf(token)}`, 'nil', ms);
  const traffic = trafficOf(
    [event('release', 0, 5, 900), set('a', 10), set('b', 20)],
    [event('busy', 2, 40, 40), sent(`DEL ${markOf('c')} ${markOf('shared')}`, '0', 30)],
  );
  expect(textsOf(outageExcerpt({ fromMs: 0, untilMs: 1000 }, traffic))?.slice(0, 3)).toEqual([
    'w0.0 ends its job, calls release, which returns after 895ms ×1',
    'w0 SET <1> ? → nil ×2',
    'w1 DEL <2> <1> → 0 ×1',
  ]);
});
