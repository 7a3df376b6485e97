/** The rows of the table of events, and the choice of its worst cell. */
import { expect, it } from 'vitest';
import type { EventName } from '../../scorecard/tests.js';
import { cell, event, row } from './cards.testing.js';
import { designAnswer, designTables, ownAnswer, ownTables } from './events.js';

const texts: [EventName, string][] = [
  ['job throws', 'The job ends with an error.'],
  ['job outlasts the TTL', 'The job takes longer than the TTL, while another client asks for the lock.'],
  ['holder crashes', 'The process of the holder is killed.'],
  ['connection breaks', 'The connections to the server break during a job.'],
  ['server restarts', 'The server is killed, and starts again with its data.'],
  ['server dies', 'The most important server is killed for good. A replica takes over, if there is one.'],
  ['server falls silent', 'The most important server stops answering, and its connections stay open.'],
  ['planned switch', 'The primary becomes a replica, as in maintenance.'],
  [
    'network splits',
    'Half of the clients lose all servers, or most of a quorum. With replicas, they keep the old primary.',
  ],
];
const stuck = row(
  'own',
  texts.map(([name]) => event(name, 'no lock', { command: `run ${name}` })),
);

it('describes each event, and leaves a split network to the table of designs', () => {
  const described = [ownTables, designTables].map((tablesOf) => {
    const [{ rows, columns }] = tablesOf([stuck], 1);
    return rows.slice(1).map(({ label }, at) => [label, columns[0].cells[at + 1].detail?.texts[0]]);
  });
  expect(described).toEqual([texts.slice(0, 8), [texts[2], texts[5], texts[8]]]);
});

it('gives the time of a free lock in a wide, leading table', () => {
  expect(designTables([row('a')], 1)).toEqual([
    {
      kind: 'table',
      isLeading: true,
      isWide: true,
      label: 'event',
      rows: [{ label: 'free lock' }],
      columns: [{ title: 'a', cells: [{ text: '300us', value: 300 }] }],
      remarks: [],
      legend: [],
    },
  ]);
});

it('lists the commands from the most common event to the rarest', () => {
  const order = [3, 0, 4, 2, 5, 7, 6, 1].map((at) => texts[at][0]);
  expect(ownAnswer(stuck, undefined)).toEqual([
    'own does not work again after its connection breaks.',
    ...order.map((name) => `To repeat "${name}": run ${name}`),
    "For CI, add --threshold 'outage<10s' to a command with --fault. Two holders give exit code 5.",
  ]);
});

it('leads with the most common event if the known lock fails alike', () => {
  expect(ownAnswer(stuck, stuck)[0]).toBe('own does not work again after its connection breaks, like the known lock.');
});

it('names the locks that gave no lock after the death of a server, and calls a stale write no overlap', () => {
  const rows = [row('a', [cell('kill', 'no lock')]), row('b', [cell('pause-before-write', 'late write')])];
  expect(designAnswer(rows)).toBe('No test showed two holders, and a gave no lock after a server had died.');
  expect(designAnswer([row('c', [cell('cut', 'BROKEN')])])).toBe('A fault broke c.');
});

it('does not decide about two holders unless a test has a result', () => {
  const open = row('a', [cell('kill', 'not decided'), cell('cut', 'not tested')]);
  expect(designAnswer([open, open])).toBe(
    'Not decided: whether two clients can have the lock at once, because no test has a result.',
  );
  expect(designAnswer([open, row('b', [...open.cells, cell('slow', 'held')])])).toBe('No test showed two holders.');
});
