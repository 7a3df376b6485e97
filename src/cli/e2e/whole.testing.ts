/** Runs a whole command on real Redis servers, and returns what it printed. */
import { expect } from 'vitest';
import type { Result } from '../../contract/index.js';
import { bench } from '../testing.js';

export async function printedBy(line: string, exitCode = 0, room?: string): Promise<string> {
  const { code, out, err } = await bench(line.split(' '), room === undefined ? {} : { room }).ended;
  expect(code, err + out).toBe(exitCode);
  return out;
}

export async function jsonOf<T = Result>(line: string, exitCode = 0, room?: string): Promise<T> {
  return JSON.parse(await printedBy(`${line} --format json`, exitCode, room)) as T;
}
