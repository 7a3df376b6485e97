import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { LockbenchError } from '../contract/index.js';
import { makeTempFolder, removeTempFolders } from './testing.js';
import { chooseReports } from './write-reports.js';
import { allOptions } from '../plan/command-options.js';
import { parseArguments } from './parse.js';

const commands = ['run', 'compare', 'conform', 'ci', 'report', 'scorecard', 'worker'];
const parse = (...words: readonly string[]) => parseArguments(words, commands);
const withValue = Object.entries(allOptions).flatMap(([name, { kind }]) => (kind === 'boolean' ? [] : [name]));

describe('the command line', () => {
  it.each(withValue)('needs a value for --%s', async (name) => {
    for (const words of [[`--${name}`, ''], [`--${name}`, ' '], [`--${name}=`], [`--${name}`, 'x', `--${name}`, '']])
      await expect(parse(...words), words.join(' ')).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
    await expect(parse(`--${name}`, '')).rejects.toThrow(`--${name} has an empty value`);
  });

  it('needs a value for each argument', async () => {
    await expect(parse('report', '')).rejects.toThrow('an argument has an empty value');
    await expect(parse('--quiet=')).rejects.toThrow('--quiet has an empty value');
    await expect(parse('--quiet', '')).rejects.toThrow('an argument has an empty value');
  });
});

describe('a flag with a value', () => {
  it.each(['1', 'true', 'TRUE', 'yes', 'on'])('is on with %s', async (value) => {
    expect(await parse('--dry-run', value, `--auto-extend=${value}`)).toMatchObject({
      'dry-run': true,
      'auto-extend': true,
    });
  });

  it.each(['0', 'false', 'No', 'off'])('is off with %s', async (value) => {
    expect(await parse(`--allow-other-servers=${value}`)).toMatchObject({ 'allow-other-servers': false });
  });

  it.each(['--dry-run=2', '--dry-run=nope', '--dry-run.a=1', '--dry-run 2'])('is refused as %s', async (words) => {
    await expect(parse(...words.split(' '))).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
  });

  it('leaves other options, and the words after --, as they are', async () => {
    expect(await parse('report', '--out=1', '--', '--quiet=2')).toMatchObject({ out: '1', _: ['report', '--quiet=2'] });
  });
});

describe('a hint', () => {
  afterAll(removeTempFolders);

  it.each([
    '--trace FILE',
    '--output FILE',
    '--export-csv FILE',
    '--report csv FILE',
    '--format FILE',
    '--config FILE',
  ])('to %s suggests no report in the place of a file', async (words) => {
    const file = join(makeTempFolder(), 'prod.csv');
    const hint = async (): Promise<string> => {
      const parsed = parse(...words.split(' ').map((word) => (word === 'FILE' ? file : word)));
      return parsed.then((args) => chooseReports(args, true)).then(String, (error: LockbenchError) => error.hint);
    };
    expect(await hint()).toMatch(/--report .*prod\.csv/);
    for (const name of [file, file.replace('.csv', '-2.csv')]) writeFileSync(name, 'data');
    expect(await hint()).not.toMatch(/prod(-2)?\.csv/);
  });

  it.each(['--export-json', '--summary-export'])('to %s suggests an unused name for a JSON file', async (option) => {
    const folder = makeTempFolder();
    writeFileSync(join(folder, 'summary.json'), '{}');
    await expect(parse(option, join(folder, 'summary.json'))).rejects.toMatchObject({
      hint: expect.stringMatching(/--report .*summary-2\.json/),
    });
  });
});
