import { expect, it } from 'vitest';
import { openCatalogue } from './catalogue.js';
import { applyDefaults } from './precedence.js';
import { Problems } from './problems.js';
import type { GivenOptions } from './read-options.js';

const catalogue = await openCatalogue();
const ttlOf = (typed: GivenOptions): number => applyDefaults(typed, catalogue, new Problems()).options.ttl;

it("lets far zones raise a fault's TTL, and the user override both", () => {
  const [fault, zones] = [['sentinel-failover'], '1ms,1ms,400ms'];
  expect(ttlOf({ fault })).toBeGreaterThan(ttlOf({}));
  expect(ttlOf({ zones })).toBeGreaterThan(ttlOf({ fault }));
  expect(ttlOf({ fault, zones })).toBe(ttlOf({ zones }));
  expect(ttlOf({ fault, zones, ttl: 7 })).toBe(7);
});
