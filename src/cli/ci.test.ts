import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { errorCodes, type LockbenchError } from '../contract/index.js';
import { parseConfig } from '../plan/config.js';
import { ciCommand, withOverrides } from './ci.js';
import { makeTempFolder, removeTempFolders } from './testing.js';

afterAll(removeTempFolders);

it('gives an option of the command line only to the steps that have it', () => {
  const steps = parseConfig('{ "run": { "duration": "9s" }, "conform": { "strategy": "single" } }', 'ci.json');
  const changed = withOverrides(steps, { _: ['ci'], duration: '2s', quiet: true });
  expect(changed.map(({ options }) => options)).toEqual([{ duration: '2s' }, { strategy: 'single' }]);
  expect(() => withOverrides(steps, { _: ['ci'], budget: '20s' })).toThrow('does not support --budget');
});

it('gives no step the options of the command itself, or an option without a value', () => {
  const steps = parseConfig('{ "run": { "duration": "9s" } }', 'ci.json');
  const own = {
    $0: 'lockbench',
    config: 'ci.json',
    'allow-other-servers': true,
    'allow-startup-writes': true,
    help: false,
    version: false,
  };
  expect(withOverrides(steps, { _: ['ci'], ...own, duration: undefined })).toEqual(steps);
});

it('refuses a switch on the command line', () => {
  const steps = parseConfig('{ "run": {} }', 'ci.json');
  expect(() => withOverrides(steps, { _: ['ci'], 'abort-on-fail': true })).toThrow(
    'lockbench ci does not support --abort-on-fail on the command line',
  );
});

it.each<[RegExp, object[], object]>([
  [
    /run 2 of 2: --report json=out\/..\/a.xml writes to the same file as the report of run 1 of 2\nUse a different/,
    [{ report: 'junit=a.xml' }, { report: ['json=out/../a.xml'] }],
    {},
  ],
  [/ci\.json: run 2 of 2: --keys: got "many"/, [{}, { keys: 'many' }], {}],
  [/nowhere\.json cannot be read.*\nCreate .*--config/, [{}], { config: 'nowhere.json' }],
  [/does not support --threshold.*\nSet it on the steps/, [{}], { threshold: 'violations==0' }],
  [/does not support --case/, [{}], { think: '5ms', case: 'x' }],
])('refuses before the first step: %s', async (text, run, args) => {
  const config = join(makeTempFolder(), 'ci.json');
  writeFileSync(config, JSON.stringify({ run }));
  const refusal = await ciCommand({ _: ['ci'], config, quiet: true, 'dry-run': true, ...args }).catch(
    ({ code, message, hint }: LockbenchError) => `exit ${errorCodes[code]}: ${message}\n${hint}`,
  );
  expect(refusal).toMatch(/^exit 2: /);
  expect(refusal).toMatch(text);
});
