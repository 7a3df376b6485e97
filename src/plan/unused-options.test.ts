import { expect, it } from 'vitest';
import { openCatalogue } from './catalogue.js';
import type { RawOptions } from './options.js';
import { resolvePlan } from './resolve.js';
import { unusedOptions } from './unused-options.js';

const catalogue = await openCatalogue();
const unused = (raw: RawOptions) =>
  unusedOptions(raw, resolvePlan(raw, catalogue, 1)).map((text) => text.split(' ')[0]);

it.each<[string, RawOptions, RawOptions]>([
  ['--think', { think: '1s', rate: 10 }, { load: 'bursts' }],
  ['--load', { load: 'bursts', rate: 10, think: 0 }, { think: '1s' }],
  ['--key-choice', { 'key-choice': 'zipf' }, { keys: 2 }],
  ['--keys', { 'key-choice': 'own', keys: 100 }, { 'key-choice': 'hot' }],
  ['--latency', { strategy: 'none', latency: '1ms' }, { strategy: 'none,single' }],
  ['--retry', { retry: 'fixed:5ms', retries: 0 }, { retries: 1 }],
  ['--retries', { retries: 3, wait: 0 }, { wait: '1s' }],
  ['--ttl', { strategy: 'setnx', ttl: '1s' }, { strategy: 'setnx,single' }],
  ['--image', { image: 'redis:7', servers: 'process' }, { servers: 'container' }],
  ['--allow-global-keys', { 'allow-global-keys': true }, { 'allow-global-keys': false }],
  ['--nodes', { strategy: 'redlock@nodes=3', nodes: 7 }, { strategy: 'redlock,redlock@nodes=3' }],
])('warns of %s in %j, but not with %j', (option, raw, change) => {
  expect(unused(raw)).toEqual([option]);
  expect(unused({ ...raw, ...change })).toEqual([]);
});

it('warns of --allow-startup-writes without a lock of the user on a server of the user', () => {
  const plan = resolvePlan({}, catalogue, 1);
  const ofUser = { ...plan, strategies: [{ ...plan.strategies[0], file: 'lock.mjs' }] };
  const external = { redis: [{ host: '127.0.0.1', port: 6379, tls: false }] };
  const plans = [{ ...plan, external }, ofUser, { ...ofUser, external }];
  expect(plans.map((one) => unusedOptions({ 'allow-startup-writes': true }, one).length)).toEqual([1, 1, 0]);
});
