/** The samples have every field of their type, so a new field does not compile until it is checked against the schemas. */
import { readFileSync } from 'node:fs';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { expect, it } from 'vitest';
import type { Costs } from './contract/costs.js';
import { growthNames, type GrowthCause, type GrowthFigure } from './contract/growth.js';

const origin = { file: 'lock.mjs', line: 7, packages: [] };

const costs: Required<Costs> = {
  values: { 'cost.waiterCommands': [40] },
  whyMissing: null,
  skipped: { 'cost.splitVote': 'the lock has one server' },
  isAtRealServer: false,
  exclusion: [{ overlaps: 2, outlastsLease: true }],
  sleepsThroughRelease: true,
  givesUpAfterMs: 1,
  commands: [{ name: 'SET', roundTrip: 0, isRelease: false, origin }],
  retry: { ms: 25, origin },
  waiterCommands: [
    { name: 'SET', origin },
    { name: 'PTTL', origin: null },
  ],
  leaks: [],
};

const cause: Required<GrowthCause> = {
  how: 'sends',
  origin,
  command: 'SET',
  keys: ['the-lock'],
  others: [{ name: 'PTTL', origin }],
};

const figure: Required<GrowthFigure> = {
  name: growthNames[0],
  small: 1,
  large: 50,
  isAtLeast: true,
  followedUpTo: 30_000,
  grows: true,
  cause,
};

const read = (name: string) =>
  JSON.parse(readFileSync(new URL(`../../results/schema/${name}.schema.json`, import.meta.url), 'utf8')) as {
    readonly $id: string;
  };

const ajv = new Ajv2020({ strict: true, allowUnionTypes: true, schemas: ['summary', 'compare', 'against'].map(read) });

it.each([
  ['summary', 'costs', costs],
  ['summary', 'growthFigure', figure],
  ['against', 'growthFigure', figure],
])('the schema of %s describes every field of %s', (schema, definition, sample) => {
  const $ref = `${read(schema).$id}#/$defs/${definition}`;
  expect(ajv.validate({ $ref }, sample) || ajv.errors).toBe(true);
});
