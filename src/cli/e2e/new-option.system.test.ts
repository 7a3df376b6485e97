// @module-tag long
/** Adds an option to the table in a copy of the program. Everything that shows or reads options must then know it. */
import { execFile } from 'node:child_process';
import { appendFileSync, cpSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import type { Option } from '../../plan/options.js';
import { makeTempFolder, removeTempFolders } from '../testing.js';

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const copy = makeTempFolder();
const colour: Option = {
  kind: 'choice',
  default: 'red',
  choices: ['red', 'green'],
  help: 'colour of each lock',
  group: 'Locks',
  commands: ['run'],
  severalValues: 'commas',
};
cpSync(join(root, 'dist'), join(copy, 'dist'), { recursive: true });
cpSync(join(root, 'package.json'), join(copy, 'package.json'));
symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
appendFileSync(join(copy, 'dist/src/plan/options.js'), `\nrunOptions.colour = ${JSON.stringify(colour)};\n`);
writeFileSync(join(copy, 'good.json'), '{ "run": { "colour": ["red", "green"] } }');
writeFileSync(join(copy, 'wrong.json'), '{ "conform": { "colour": "red" } }');

afterAll(removeTempFolders);

/** Returns the exit code and everything that the command printed, with single spaces. */
function bench(...words: readonly string[]): Promise<string> {
  return new Promise((resolve) => {
    const child = execFile(process.execPath, ['dist/src/cli/main.js', ...words], { cwd: copy }, (_, out, err) =>
      resolve(`${child.exitCode}: ${out}${err}`.replace(/\s+/g, ' ')),
    );
  });
}

describe('a new option', () => {
  it.each([
    ['run --help', '--colour red | green: colour of each lock [default: red]'],
    ['--get-yargs-completions bench --', '--colour'],
    ['--dry-run --colour green', '0: { "schemaVersion"'],
    ['--dry-run --colour blue', '2: lockbench: --colour: got "blue", expected one of red, green'],
    ['--dry-run --colour red,green', '"options": [ { "name": "colour", "values": [ "red", "green" ] } ]'],
    ['conform --dry-run --colour red', '2: lockbench: lockbench conform does not support --colour'],
    ['ci --dry-run --config good.json', '0: npx lockbench --colour red,green'],
    ['ci --dry-run --config wrong.json', '2: lockbench: wrong.json: conform: there is no option "colour"'],
  ])('is known to bench %s', async (words, expected) => {
    expect(await bench(...words.split(' '))).toContain(expected);
  });

  it('is missing in the help of commands that do not use it', async () => {
    expect(await bench('conform', '--help')).not.toContain('--colour');
  });

  it('is in the schema of the configuration file', async () => {
    const file = pathToFileURL(join(copy, 'dist/src/plan/config-schema.testing.js')).href;
    const { configSchema } = (await import(file)) as typeof import('../../plan/config-schema.testing.js');
    const value = { enum: ['red', 'green'] };
    expect(configSchema()).toMatchObject({
      $defs: { run: { properties: { colour: { anyOf: [value, { type: 'array', items: value }] } } } },
    });
    expect(configSchema()).not.toHaveProperty('$defs.conform.properties.colour');
  });
});
