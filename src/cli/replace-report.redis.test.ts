import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { bench, makeTempFolder, removeTempFolders } from './testing.js';

afterAll(removeTempFolders);

it('backs up the file that --report replaces, unless it is an unchanged report', async () => {
  const room = makeTempFolder();
  const [file, state] = [join(room, 'lock.json'), join(room, 'state')];
  const stored = join(import.meta.dirname, '../../../test-data/released/72363dd/results');
  const [run] = globSync(join(stored, '*/summary.json')).toSorted();
  const report = async (): Promise<string> => {
    const env = { XDG_STATE_HOME: state, XDG_CACHE_HOME: join(room, 'cache') };
    return (await bench(['report', join(run, '..'), '--report', 'lock.json'], { room, env }).ended).err;
  };
  const backups = (): string[] =>
    globSync(join(state, '**/lock.json'))
      .map((path) => readFileSync(path, 'utf8'))
      .toSorted();
  writeFileSync(file, 'settings');
  expect(await report()).toMatch(/--report replaced a file[^]*lock\.json was overwritten/);
  expect(await report()).toBe('');
  expect(backups()).toEqual(['settings']);
  const edited = `${readFileSync(file, 'utf8')}my notes`;
  writeFileSync(file, edited);
  await report();
  expect(backups()).toEqual(['settings', edited]);
});
