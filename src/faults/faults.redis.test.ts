import { describe, expect, it } from 'vitest';
import type { Fault } from '../contract/index.js';
import { listPlugins } from '../user-code/plugins.js';
import { expectedCases, furtherCasesOf, missing, tagsOf } from './expected.testing.js';
import { expectCase, expectNothingLeftBehind } from './testing.js';

const faults = await listPlugins<Fault>('fault');

expectNothingLeftBehind();

it('every fault has a test', () => {
  expect(Object.keys(expectedCases).sort()).toEqual(faults.map(({ name }) => name).sort());
});

describe.each(
  faults.filter(({ name, hits }) => hits === 'servers' && furtherCasesOf(name).length > 0).map(({ name }) => name),
)('%s', { timeout: 90_000 }, (name) => {
  for (const [one, client] of furtherCasesOf(name)) {
    const on = client === null ? '' : ` (${client})`;
    it.skipIf(missing(one) !== '')(`${one.says}${on}${missing(one)}`, { tags: tagsOf(name, one, client) }, () =>
      expectCase(name, one, client),
    );
  }
});
