// @module-tag long
import { describe, expect, it } from 'vitest';
import { costsOfFile } from './real-costs.testing.js';

describe('costs at a real Redis', { timeout: 120_000 }, () => {
  it.each([
    ['three', 3],
    ['three-at-once', 1],
    ['three-piped', 1],
  ])('%s needs %i round trips for three commands', async (name, trips) => {
    expect((await costsOfFile(name, 'redis')).values).toEqual({
      'cost.roundTrips': [trips, trips],
      'cost.releaseRoundTrips': [1, 1],
      'cost.commands': [4, 4],
      'cost.connections': [0, 0],
      'cost.leaks': [0],
    });
  });
});
