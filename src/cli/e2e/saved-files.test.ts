/** Every file that users give to lockbench must be read in every form in which editors save it. */
import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { readRedisAuth } from '../../backends/redis/external-url.js';
import { omit } from '../../base/omit.js';
import { readCalibration } from '../../measure/compare/calibration.js';
import { ciCommand } from '../ci.js';
import { createPlan } from '../make-plan.js';
import { pageOf } from '../report.js';
import { makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const forms: Readonly<Record<string, (text: string) => string | Buffer>> = {
  'a byte-order mark': (text) => `\ufeff${text}`,
  'UTF-16 LE': (text) => utf16(`\ufeff${text}`),
  'UTF-16 BE': (text) => utf16(`\ufeff${text}`).swap16(),
  'UTF-16 LE without a mark': utf16,
  'UTF-16 BE without a mark': (text) => utf16(text).swap16(),
  'line ends of Windows': (text) => text.replaceAll('\n', '\r\n'),
  'line ends of old Macs': (text) => text.replaceAll('\n', '\r'),
  'no line end at the end': (text) => text.trimEnd(),
  'an empty first line': (text) => `\n${text}`,
  'empty last lines': (text) => `${text}\n\n`,
  'indented lines': (text) => text.replace(/^/gm, '  '),
  'blanks at line ends': (text) => text.replaceAll('\n', ' \t\n'),
};
const latin1 = (text: string): Buffer => Buffer.from(text.replace(/(?<=[:=] ?"?)\b/, 'ü'), 'latin1');

const released = fileURLToPath(new URL('../../../../test-data/released/72363dd/results/', import.meta.url));

interface UserFile {
  readonly name: string;
  readonly text: string;
  /** Returns what lockbench understands. */
  read(folder: string): unknown;
  /** Forms that lockbench refuses, with a part of the message. */
  readonly refused?: Readonly<Record<string, string>>;
}

function storedResult(kind: string, name: string): UserFile {
  return {
    name,
    text: readFileSync(join(released, kind, name), 'utf8'),
    read: async (folder) => omit(await pageOf(folder), 'histograms'),
  };
}

async function printedBy(command: () => Promise<unknown>): Promise<string> {
  const write = vi.spyOn(process.stdout, 'write').mockImplementation((...args: unknown[]) => {
    (args.at(-1) as () => void)();
    return true;
  });
  try {
    await command();
    return write.mock.calls.map(([text]) => text).join('');
  } finally {
    write.mockRestore();
  }
}

const files: Readonly<Record<string, UserFile>> = {
  'a configuration file': {
    name: 'bench.config.json',
    text: '{\n  "run": { "strategy": "single", "threshold": ["acquire.p99<5ms"] }\n}\n',
    read: (folder) =>
      printedBy(() => ciCommand({ _: ['ci'], config: join(folder, 'bench.config.json'), 'dry-run': true })),
  },
  'a plan': {
    name: 'plan.json',
    text: readFileSync(join(released, 'measurements/plan.json'), 'utf8'),
    read: (folder) => createPlan({ _: [], plan: join(folder, 'plan.json') }),
  },
  'a file with a password': {
    name: 'auth.txt',
    text: '# our Redis\nusername=app\npassword=Tür 1\n',
    read: (folder) => readRedisAuth(join(folder, 'auth.txt'), {}).auth,
    refused: { 'blanks at line ends': 'has blanks or quotes around the username' },
  },
  'a calibration': {
    name: 'calibration.json',
    text: '{\n  "schemaVersion": 1,\n  "reach": { "throughput": 0.02, "p50": 0.03 }\n}\n',
    read: (folder) => readCalibration([folder])!.calibration,
  },
  'a stored run': storedResult('measurements', 'summary.json'),
  'a stored study': storedResult('study', 'study.json'),
  'a stored comparison': storedResult('comparison', 'compare.json'),
};

describe.each(Object.entries(files))('%s', { timeout: 90_000 }, (_, { name, text, read, refused = {} }) => {
  const folder = makeTempFolder();
  const readAs = async (content: string | Buffer): Promise<unknown> => {
    writeFileSync(join(folder, name), content);
    return read(folder);
  };

  // lockbench writes a calibration itself, and measures again if it cannot read one.
  const tried = Object.entries(forms).filter(
    ([form]) => name !== 'calibration.json' || !form.endsWith('without a mark'),
  );
  it.each(tried)('can have %s', async (form, save) => {
    const expected = await readAs(text);
    expect(expected).toBeTruthy();
    const message = form.endsWith('without a mark') ? 'Save it as UTF-8' : refused[form];
    if (message === undefined) expect(await readAs(save(text))).toEqual(expected);
    else await expect(readAs(save(text))).rejects.toThrow(message);
  });

  // A calibration has no text of the user.
  if (name !== 'calibration.json')
    it('is refused if its letters are not stored as UTF-8', () =>
      expect(readAs(latin1(text))).rejects.toThrow(/line \d+ has characters that are not stored as UTF-8/));
});

it('lock files can have all forms that Node reads, and the message names the others', { timeout: 90_000 }, () => {
  const folder = makeTempFolder();
  const source = "export default {\n  acquire() {},\n  release() {},\n  word: 'Tür',\n};\n";
  const sources = {
    mjs: source,
    cjs: source.replace('export default', 'module.exports ='),
    ts: source.replace('acquire()', 'acquire(key?: string)'),
  };
  for (const [extension, text] of Object.entries(sources))
    for (const [form, save] of Object.entries(forms)) writeFileSync(join(folder, `${form}.${extension}`), save(text));
  cpSync(fileURLToPath(new URL('../../../../package.json', import.meta.url)), join(folder, 'package.json'));
  const lockFile = new URL('../../user-code/lock-file.js', import.meta.url).href;
  const program = `import { importPlugin } from ${JSON.stringify(lockFile)};
    const found = {};
    for (const name of ${JSON.stringify(readdirSync(folder).filter((name) => name !== 'package.json'))})
      found[name] = await importPlugin('strategy', ${JSON.stringify(folder)} + '/' + name)
        .then(({ word }) => word, ({ message }) => message);
    console.log(JSON.stringify(found));`;
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], {
    encoding: 'utf8',
    cwd: fileURLToPath(new URL('../../../../', import.meta.url)),
  });
  expect(stderr).toBe('');
  const found = Object.entries(JSON.parse(stdout) as Record<string, string>);
  expect(found).toHaveLength(Object.keys(sources).length * Object.keys(forms).length);
  for (const [name, word] of found)
    if (name.startsWith('UTF-16')) expect(word).toContain('cannot be loaded: the file is saved as UTF-16');
    else expect([name, word]).toEqual([name, 'Tür']);
});
