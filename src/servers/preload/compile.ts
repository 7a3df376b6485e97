/**
 * Compiles small C libraries that lockbench loads into servers. This happens on the user's machine, because a compiled
 * library works only with a matching version of the C standard library.
 */
import { execFile, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { LockbenchError } from '../../contract/index.js';
import { programsOnPath } from '../../base/programs.js';

export type Compiler =
  | { readonly found: true; readonly program: string; readonly args: readonly string[] }
  | { readonly found: false; readonly reason: string };

const compileLimitMs = 30_000;
const complaintLines = 4;
const names = ['gcc', 'cc', 'clang'] as const;
const headers = '#include <dlfcn.h>\n#include <sys/mman.h>\n#include <sys/syscall.h>\n#include <time.h>\n';

const usable = new Map<string, boolean>();

/**
 * Returns the C compiler in the variable CC, or else the first of gcc, cc and clang on PATH. Skips a compiler if the
 * header files of the C standard library are missing.
 */
export function findCompiler(): Compiler {
  const [named, ...args] = (process.env['CC'] ?? '').split(/\s+/).filter((word) => word !== '');
  const candidates = named === undefined ? names.map((name) => [name, []] as const) : [[named, args] as const];
  let reason =
    named === undefined
      ? 'there is no C compiler (gcc, cc or clang)'
      : `there is no C compiler, because CC is set to ${named}, which does not exist`;
  for (const [name, more] of candidates) {
    const program = programsOnPath(name).at(0) ?? null;
    if (program === null) continue;
    if (findsHeaders(program, more)) return { found: true, program, args: more };
    reason = `the header files that the C compiler ${name} needs are not installed (on Debian: apt-get install libc6-dev)`;
  }
  return { found: false, reason };
}

export async function compile(folder: string, name: string, source: string): Promise<string> {
  const compiler = findCompiler();
  if (!compiler.found)
    throw new LockbenchError('SERVER_FAILED', `lockbench cannot compile its library ${name}: ${compiler.reason}`);
  const [from, to] = [join(folder, `${name}.c`), join(folder, `${name}.so`)];
  writeFileSync(from, source);
  try {
    const args = [...compiler.args, '-O2', '-shared', '-fPIC', '-o', to, from, '-ldl'];
    await promisify(execFile)(compiler.program, args, { cwd: folder, timeout: compileLimitMs });
  } catch (error) {
    const { stderr = '', message } = error as Error & { stderr?: string };
    const complaint = (stderr.trim() || message).split('\n').slice(0, complaintLines).join('\n');
    throw new LockbenchError(
      'SERVER_FAILED',
      `${compiler.program} cannot compile the library ${name} of lockbench:\n${complaint}`,
      'To use another C compiler, set the variable CC. Example: CC=clang',
    );
  }
  return to;
}

function findsHeaders(program: string, args: readonly string[]): boolean {
  const key = [program, ...args].join(' ');
  const options = { input: headers, timeout: compileLimitMs };
  const check = (): boolean => spawnSync(program, [...args, '-E', '-x', 'c', '-'], options).status === 0;
  return usable.getOrInsertComputed(key, check);
}
