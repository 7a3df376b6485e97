/** Runs a command with code that sends made-up secrets, and searches all that it prints and stores for them. */
import { copyFileSync, existsSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'vitest';
import { bench, makeTempFolder, type Ended } from '../testing.js';

/** Also matches a mark that was not replaced by its placeholder. */
const leak = /.{0,60}(sk_live|abcdefgh|Sommer|user\d@|example\.com|DE89|3704 ?0044|1701234567|[\uE000-\uEFFF]).{0,20}/;
export const reports = ['html', 'markdown', 'json', 'junit', 'csv']
  .map((format) => `--report ${format}=results/report.${format}`)
  .join(' ');

/** Returns a folder with copies of these files of `test-data/adapters/`. */
export function roomWith(...files: readonly string[]): string {
  const room = makeTempFolder();
  symlinkSync(resolve('node_modules'), join(room, 'node_modules'));
  for (const file of files) copyFileSync(resolve('test-data/adapters', file), join(room, file));
  return room;
}

export function expectNoLeak(room: string, { out, err }: Ended): void {
  expect(existsSync(join(room, 'results')), err).toBe(true);
  const files = readdirSync(join(room, 'results'), { recursive: true, withFileTypes: true }).filter((one) =>
    one.isFile(),
  );
  // Random bytes in a file of records can look like a mark.
  const texts = files.map(({ parentPath, name }) => [
    name,
    readFileSync(join(parentPath, name), /\.chunk$|^resource\.log$/.test(name) ? 'latin1' : 'utf8'),
  ]);
  expect(texts.length, err).toBeGreaterThan(0);
  const leaks = [['stdout', out], ['stderr', err], ...texts].flatMap(([name, text]) => {
    const found = leak.exec(text);
    return found === null ? [] : `${name}: ${found[0]}`;
  });
  expect(leaks).toEqual([]);
}

export async function runWithoutLeak(room: string, command: string): Promise<Ended> {
  const ended = await bench(command.split(' '), { room, env: { COLUMNS: '200' } }).ended;
  expectNoLeak(room, ended);
  return ended;
}
