import { expect, it } from 'vitest';
import type { Diagram, Moment } from '../../contract/index.js';
import { linesOf } from '../shared/diagram.js';
import { drawOperations } from './lanes.js';

const plain = { text: '', answers: [], hit: [] };

function itemWith(fault: Pick<Moment, 'fault' | 'text'>) {
  const diagram: Diagram = {
    contenders: ['w0.1'],
    servers: [],
    moments: [
      { ...plain, atMs: 1000.4567, event: 'enter', contender: 0 },
      { ...plain, ...fault, atMs: 1100, event: 'fault', contender: null },
    ],
    holders: [{ contender: 0, fromMs: 1000.4567, untilMs: 1500, validUntilMs: 2000.4561 }],
    leftOut: 0,
    otherGrants: 0,
  };
  return { diagram, caption: null, isGood: false };
}

it('shows times in milliseconds, where the terminal shows microseconds', () => {
  const item = itemWith({ fault: 'kill', text: 'killed' });
  expect(drawOperations(item).text).toContain('w0.1 acquires the lock until 2.000\u00a0s');
  expect(linesOf([item])[0]).toBe('  +1.000457 s  w0.1 acquires the lock until +2.000456 s');
});

it('leaves the name of a fault to the terminal', () => {
  const item = itemWith({ fault: 'kill', text: 'master 1 stopped' });
  expect(drawOperations(item).text).toContain('>master 1 stopped<');
  expect(linesOf([item])[1]).toBe('  +1.100000 s  FAULT kill: master 1 stopped');
});

it('shows a fault whose text includes its name', () => {
  const item = itemWith({ text: 'kill: master 1 stopped' });
  expect(drawOperations(item).text).toContain('>kill: master 1 stopped<');
  expect(linesOf([item])[1]).toBe('  +1.100000 s  FAULT kill: master 1 stopped');
});
