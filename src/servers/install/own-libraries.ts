/**
 * Runs programs from a newer Debian release on an older release. Each program is bundled with the newer C library, and
 * a wrapper script starts it through the matching dynamic loader (ld-linux).
 */
import { chmod, cp, mkdir, rename, writeFile } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { call, filesBelow } from './apt-packages.js';

/** Matches the path of the program loader. Example: /usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2 */
const loaderPath = /\/lib\/[^/]*-linux-gnu[^/]*\/ld-linux[^/]*$/;

/**
 * Bundles programs with their shared libraries, and replaces each program by a wrapper script that uses them.
 * @param root Folder with the unpacked packages.
 * @param ready Output folder.
 * @param plugins Shared objects that the programs load at run time. Their libraries are bundled too.
 */
export async function addLibraries(
  root: string,
  ready: string,
  programs: readonly string[],
  plugins: readonly string[] = [],
): Promise<void> {
  const loader = (await filesBelow(root)).find((file) => loaderPath.test(file));
  if (loader === undefined) throw new Error('the downloaded packages do not contain a C library');
  const libraries = join(ready, 'libraries');
  await mkdir(libraries, { recursive: true });
  await mkdir(join(ready, 'programs'), { recursive: true });
  await cp(loader, join(libraries, basename(loader)));
  const needed = new Set<string>();
  for (const file of [...programs, ...plugins]) {
    const list = await call(loader, ['--library-path', dirname(loader), '--list', file], root);
    for (const [, path = ''] of list.matchAll(/ => (\/.*) \(0x/g)) needed.add(path);
  }
  for (const path of needed) await cp(path, join(libraries, basename(path)), { dereference: true });
  for (const program of programs) {
    await rename(program, join(ready, 'programs', basename(program)));
    await writeFile(program, startScript(relative(dirname(program), ready), basename(loader), basename(program)));
    await chmod(program, 0o755);
  }
}

/** Copies one program and its shared libraries from the unpacked packages in `root` to the output folder `ready`. */
export async function keepProgramWithLibraries(root: string, ready: string, program: string): Promise<void> {
  const copy = join(ready, 'bin', program);
  await cp(join(root, 'usr', 'bin', program), copy, { dereference: true });
  await addLibraries(root, ready, [copy]);
}

/**
 * Returns a shell script that starts a program with its bundled libraries. The script uses relative paths, because
 * lockbench may copy the whole folder. It calls no external tool, because PATH may be empty.
 */
function startScript(toRoot: string, loader: string, program: string): string {
  return `#!/bin/sh
root=\${0%/*}/${toRoot}
exec "$root/libraries/${loader}" --argv0 "$0" --library-path "$root/libraries" "$root/programs/${program}" "$@"
`;
}
