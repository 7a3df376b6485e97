/** Finds the functions that have gained CPU time, from a sampled profile of each version. */
import { existsSync, readFileSync } from 'node:fs';
import type { Profiler, Runtime } from 'node:inspector';
import { Session } from 'node:inspector/promises';
import { findSourceMap } from 'node:module';
import { isAbsolute, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { GrownFunction } from '../../../contract/probes.js';
import { sum } from '../../../base/sum.js';

export interface LineShare extends Omit<GrownFunction, 'addedUs'> {
  /** The source text, by which a line is found again after it has moved. */
  readonly text: string;
  readonly share: number;
}

const ownCode = `${join(import.meta.dirname, '..', '..', '..')}${sep}`;
const intervalUs = 200;
/** V8 samples by the wall clock. These frames wait in the kernel, and longer on a busy machine. */
const inKernel = /^(\(idle\)|\(program\)|write(v|Buffer|\w+String))$/;
const longestFunction = 80;

function pathOf({ url }: Runtime.CallFrame): string | null {
  if (url.startsWith('file:')) return fileURLToPath(url);
  return isAbsolute(url) ? url : null;
}

const sources = new Map<string, readonly string[]>();

function linesOf(path: string): readonly string[] {
  return sources.getOrInsertComputed(path, () => (existsSync(path) ? readFileSync(path, 'utf8').split('\n') : []));
}

/** @param where A line, or the name of a function of Node.js. V8 has no line for such a call, so it is searched. */
function placeOf(frame: Runtime.CallFrame, where: number | string): Omit<LineShare, 'share'> {
  const path = pathOf(frame) ?? '';
  const lines = linesOf(path);
  const inPackage = path.split(`${sep}node_modules${sep}`).slice(1).at(-1);
  const body = lines.slice(frame.lineNumber, frame.lineNumber + longestFunction);
  const call = Math.max(
    0,
    body.findIndex((text) => text.includes(`${where}(`)),
  );
  let line = typeof where === 'number' ? where : frame.lineNumber + 1 + call;
  // In a file that was compiled in memory, only the start of a function can be mapped back.
  const mapped = /\.[cm]?tsx?$/.test(path) && findSourceMap(frame.url)?.findEntry(frame.lineNumber, frame.columnNumber);
  if (mapped && 'originalLine' in mapped) line = mapped.originalLine + 1;
  return {
    name: frame.functionName,
    file: inPackage ?? relative('', path),
    isInPackage: inPackage !== undefined,
    line,
    text: lines[line - 1]?.trim().slice(0, 200) ?? '',
  };
}

/** Gives each sample to the nearest function of the user or of a package. */
function sharesOf({ nodes }: Profiler.Profile): readonly LineShare[] {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const counted = nodes.filter(({ callFrame }) => callFrame.url !== '' || !inKernel.test(callFrame.functionName));
  const all = sum(counted, ({ hitCount = 0 }) => hitCount);
  const shares: LineShare[] = [];
  const visit = (id: number, owner: Runtime.CallFrame | null, callee: string | null): void => {
    const node = byId.get(id);
    if (node === undefined || !counted.includes(node)) return;
    const { callFrame, hitCount = 0, positionTicks = [], children = [] } = node;
    const path = pathOf(callFrame);
    if (path === null) {
      const called = callee ?? callFrame.functionName;
      if (owner !== null && hitCount > 0) shares.push({ ...placeOf(owner, called), share: hitCount / all });
      for (const child of children) visit(child, owner, called);
      return;
    }
    const isOurs = path.startsWith(ownCode);
    for (const { line, ticks } of isOurs ? [] : positionTicks)
      shares.push({ ...placeOf(callFrame, line), share: ticks / all });
    for (const child of children) visit(child, isOurs ? null : callFrame, null);
  };
  visit(nodes[0].id, null, null);
  return shares;
}

export async function profileOf(work: () => Promise<void>): Promise<readonly LineShare[]> {
  const session = new Session();
  session.connect();
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => session.disconnect());
  await session.post('Profiler.enable');
  await session.post('Profiler.setSamplingInterval', { interval: intervalUs });
  await session.post('Profiler.start');
  await work();
  return sharesOf((await session.post('Profiler.stop')).profile);
}

interface Profiled {
  readonly shares: readonly LineShare[];
  /** The CPU time of a job outside the kernel. */
  readonly userUs: number;
}

/** Returns the three functions that have grown most, each with its line that has grown most. */
export function grownFunctions(before: Profiled, now: Profiled): readonly GrownFunction[] {
  const usOf = ({ shares, userUs }: Profiled, isPart: (one: LineShare) => boolean): number =>
    userUs * shares.filter(isPart).reduce((sum, { share }) => sum + share, 0);
  const addedBy = (isPart: (one: LineShare) => boolean): number => usOf(now, isPart) - usOf(before, isPart);
  const lines = now.shares.map(({ name, file, line, isInPackage, text }) => {
    const isInFunction = (one: LineShare): boolean => one.name === name && one.file === file;
    const grown = { name, file, line, isInPackage, addedUs: addedBy(isInFunction) };
    return { grown, lineUs: addedBy((one) => isInFunction(one) && one.text === text) };
  });
  const sorted = lines
    .toSorted((a, b) => b.grown.addedUs - a.grown.addedUs || b.lineUs - a.lineUs)
    .map(({ grown }) => grown);
  return sorted
    .filter(
      (one) => one.addedUs >= 1 && one === sorted.find(({ name, file }) => name === one.name && file === one.file),
    )
    .slice(0, 3);
}
