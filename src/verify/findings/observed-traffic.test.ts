import { expect, it } from 'vitest';
import { markOf, numbered } from '../../base/placeholders.js';
import type { TestCaseVerdict } from '../test-cases/evaluate.js';
import { Written } from '../test-cases/written.testing.js';
import { eventsOf } from './trace-lines.js';

it('puts the traffic with ZooKeeper or etcd into a trace, with its sender, and merges repeats', () => {
  const { history } = new Written().works('A', 10, 20, { calledMs: 0 });
  history.observed.push(
    { process: 1, atMs: 1, text: 'sends exists /a → OK' },
    { process: 1, atMs: 2, text: 'sends exists /a → OK' },
    { process: 1, atMs: 3, text: 'sends exists /a → no-node' },
  );
  const events = eventsOf(history, null, { refusals: [] } as unknown as TestCaseVerdict, null);
  expect(events.slice(0, 2)).toMatchObject([
    { kind: 'command', atMs: 1, text: 'A sends exists /a → OK (2 times)' },
    { kind: 'command', atMs: 3, text: 'A sends exists /a → no-node' },
  ]);
});

it('merges repeats that differ in a hidden value, without naming one of them', () => {
  const { history } = new Written().works('A', 10, 20, { calledMs: 0 });
  for (const atMs of [1, 2]) history.observed.push({ process: 1, atMs, text: `${markOf('a')} ${markOf(`${atMs}`)}` });
  const events = eventsOf(history, null, { refusals: [] } as unknown as TestCaseVerdict, null);
  expect(numbered(events[0].text)).toBe('A <1> ? (2 times)');
});

it('merges the repeats of a Redis command only if they have one key', () => {
  const written = new Written().works('A', 10, 20, { calledMs: 0 });
  for (const [atMs, key] of ['a', 'a', 'b'].entries()) written.sends('A', atMs, `GET ${key}`, '$-1');
  const events = eventsOf(written.history, null, { refusals: [] } as unknown as TestCaseVerdict, null);
  expect(events.slice(0, 2).map(({ text }) => text)).toEqual(['A sends GET a → nil (2 times)', 'A sends GET b → nil']);
});
