import { expect, it } from 'vitest';
import { Revisions } from './revision.js';

it('adds no exit listener to a program that compares without a revision', () => {
  const before = process.listeners('exit');
  const revisions = new Revisions();
  expect(process.listeners('exit')).toEqual(before);
  revisions.remove();
  expect(process.listeners('exit')).toEqual(before);
});
