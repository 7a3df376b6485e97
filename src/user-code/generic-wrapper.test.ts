import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { commandPlaceIn, isGenericWrapper } from './generic-wrapper.js';

const isLastGeneric = (lines: readonly string[]): boolean => isGenericWrapper(lines, lines.length - 1);

it.each([
  ['async function retry(fn, times = 3) {', '  try {', '    return await fn();'],
  ['const timed = async (name, work) => {', '  const result = await work();'],
  [
    'async function within<T>(promise: Promise<T>, ms: number): Promise<T> {',
    'return await Promise.race([promise, late]);',
  ],
  ['const traced = (original) => function (...args) {', '  return original.apply(this, args);'],
  ['const quiet = fn => fn().catch(() => {});'],
  ['function call(target, method, args) {', '  return target[method](...args);'],
])('takes the last line of %j for a generic wrapper', (...lines) => {
  expect(isLastGeneric(lines)).toBe(true);
});

it.each([
  ['async function take(redis, key) {', "  return await redis.set(key, 'x');"],
  ['async function take(key) {', '  const lock = await acquire(key);'],
  ['async function take(key) {', '  if (acquire) {', '    await acquire(key);'],
  ['async function take(key, retry) {', '  await retry(() => redlock.lock(key));'],
  ['  release: (done) => done(),'],
  ['async function take(key) {', '  await redis'],
  ['async function take(client, key) {', '  await client'],
])('keeps the last line of %j', (...lines) => {
  expect(isLastGeneric(lines)).toBe(false);
});

it('names the caller of a generic wrapper, or no line if the stack has only the wrapper', () => {
  const file = join(mkdtempSync(join(tmpdir(), 'lockbench-wrapper-')), 'lock.mjs');
  onTestFinished(() => rmSync(dirname(file), { recursive: true }));
  writeFileSync(file, 'const retry = async (fn) => await fn();\nawait retry(() => redlock.lock(key));');
  const stackOf = (...lines: number[]): Error =>
    Object.assign(new Error(), { stack: lines.map((line) => `    at async f (${file}:${line}:1)`).join('\n') });
  expect([commandPlaceIn(stackOf(1, 2)), commandPlaceIn(stackOf(1))]).toEqual([{ file, line: 2 }, null]);
});
