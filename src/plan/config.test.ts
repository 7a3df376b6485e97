import { readFileSync } from 'node:fs';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { format } from 'prettier';
import { describe, expect, it } from 'vitest';
import { configSchema } from './config-schema.testing.js';
import { parseConfig } from './config.js';

const parse = (value: unknown): ReturnType<typeof parseConfig> => parseConfig(JSON.stringify(value), 'my.json');
const full = {
  $schema: './schema.json',
  run: [
    {
      name: 'speed',
      strategy: ['single', 'redlock'],
      keys: 1000,
      hold: '1ms',
      threshold: ['violations==0', 'jain>0.9'],
      'abort-on-fail': true,
    },
    { strategy: 'redlock', fault: 'restart-empty:1', 'abort-on-fail': false },
    { name: 'study', contenders: [1, 16], latency: ['1ms', '1ms,20ms'] },
    { name: 'search', rate: 'max', threshold: 'response.p99<10ms' },
  ],
  compare: { baseline: 'redlock@git=main', candidate: 'redlock', budget: '2m', inconclusive: 'fail' },
  conform: { strategy: 'redlock' },
};

describe('a configuration', () => {
  it('accepts an option in camelCase, but not in both spellings', () => {
    const config = { run: { keyPrefix: 'ci:', abortOnFail: true } };
    expect(parse(config)[0].options).toEqual({ 'key-prefix': 'ci:', 'abort-on-fail': true });
    expect(new Ajv2020({ strict: false }).validate(configSchema(), config)).toBe(true);
    expect(() => parse({ run: { keyPrefix: 'a', 'key-prefix': 'b' } })).toThrow('are the same option');
  });

  it('returns the steps in the order of the file, with unchanged options', () => {
    expect(parse(full)).toEqual([
      {
        section: 'run',
        title: 'run: speed',
        options: {
          strategy: ['single', 'redlock'],
          keys: 1000,
          hold: '1ms',
          threshold: ['violations==0', 'jain>0.9'],
          'abort-on-fail': true,
        },
      },
      { section: 'run', title: 'run 2 of 4', options: { strategy: 'redlock', fault: 'restart-empty:1' } },
      { section: 'run', title: 'run: study', options: { contenders: '1,16', latency: ['1ms', '1ms,20ms'] } },
      { section: 'run', title: 'run: search', options: { rate: 'max', threshold: 'response.p99<10ms' } },
      { section: 'compare', title: 'compare', options: full.compare },
      { section: 'conform', title: 'conform', options: { strategy: 'redlock' } },
    ]);
  });

  it('reports all errors together, with suggestions', () => {
    const wrong = { runs: {}, run: { stratgy: 'redlock', duration: [1, 2], hold: {} }, compare: 'redlock' };
    expect(() => parse(wrong)).toThrow(
      [
        'my.json: there is no section "runs". Did you mean run?',
        'my.json: run: there is no option "stratgy". Did you mean strategy?',
        'my.json: run: duration: got [1,2], expected a string, a number, true or false',
        'my.json: run: hold: got {}, expected a string, a number, true or false',
        'my.json: compare: got "redlock", expected a JSON object with options',
      ].join('\n'),
    );
  });

  it.each([
    ['{', /my.json is not valid JSON/],
    ['[]', /my.json must contain a JSON object/],
    ['{}', /defines no steps/],
    [`{"run":${'['.repeat(10_000)}${']'.repeat(10_000)}}`, /nested more than 100 levels deep/],
  ])('%s is refused', (text, message) => {
    expect(() => parseConfig(text, 'my.json')).toThrow(message);
  });

  it('refuses the text "false" for a switch, because it would turn the switch on', () => {
    expect(() => parse({ run: { 'auto-extend': 'false' } })).toThrow(/got "false", expected true or false/);
  });

  it.each([{ redis: '' }, { redis: ' ' }, { strategy: ['single', ''] }, { contenders: [1, ''] }, { name: '' }])(
    'refuses an empty value in %j',
    (run) => {
      expect(() => parse({ run })).toThrow(/not empty/);
    },
  );

  it('adds a unit to the numbers in a list of durations', () => {
    expect(parse({ run: { ttl: [200, '2s'] } })[0].options).toEqual({ ttl: '200ms,2s' });
  });

  it('refuses options that a section does not accept', () => {
    expect(() => parse({ conform: { keys: 5 } })).toThrow(/no option "keys"/);
    expect(() => parse({ run: { format: 'json' } })).toThrow(/no option "format"/);
  });
});

describe('the schema of the configuration', () => {
  const valid = new Ajv2020({ strict: true, allErrors: true, allowUnionTypes: true }).compile(configSchema());

  it('equals the published one (npx vitest run dist/src/plan/config.test.js -u updates it)', async () => {
    const text = await format(JSON.stringify(configSchema()), { parser: 'json', printWidth: 120 });
    await expect(text).toMatchFileSnapshot('../../../results/schema/config.schema.json');
  });

  it('accepts and refuses the same files as the program', () => {
    expect(valid(full), JSON.stringify(valid.errors)).toBe(true);
    expect(valid({ runs: {} })).toBe(false);
    expect(valid({ run: { redis: '' } })).toBe(false);
    expect(valid({ run: { stratgy: 'redlock' } })).toBe(false);
    expect(valid({ run: { duration: [1, 2] } })).toBe(false);
    expect(valid({ compare: { candidate: 'redlock' } })).toBe(false);
    expect(valid({ compare: { candidate: './our-lock.mjs', against: 'main' } })).toBe(true);
  });

  it('accepts the configuration of this repository', () => {
    const own: unknown = JSON.parse(
      readFileSync(new URL('../../../.github/bench.config.json', import.meta.url), 'utf8'),
    );
    expect(valid(own), JSON.stringify(valid.errors)).toBe(true);
    expect(parse(own).length).toBeGreaterThan(0);
  });
});

describe('the limits of a configuration', () => {
  const withSteps = (length: number): string =>
    JSON.stringify({ run: Array.from({ length }, () => ({})), conform: {} });

  it('allow 200 steps and 256 KB', () => {
    expect(parseConfig(withSteps(199).padEnd(256 * 1024), 'a.json')).toHaveLength(200);
    expect(() => parseConfig(withSteps(200), 'a.json')).toThrow('a.json has 201 steps, but the limit is 200');
    expect(() => parseConfig(withSteps(1).padEnd(256 * 1024 + 1), 'a.json')).toThrow('larger than the limit of 256 KB');
  });

  it('list 20 problems, and count the others', () => {
    const run = Object.fromEntries(Array.from({ length: 25 }, (_, at) => [`wrong${at}`, 1]));
    expect(() => parseConfig(JSON.stringify({ run }), 'a.json')).toThrow(
      /"wrong19".* ttl,.*\na.json: and 5 more problems$/,
    );
  });
});
