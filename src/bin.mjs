#!/usr/bin/env node
/**
 * Entry point of the commands `bench` and `lockbench`. Builds lockbench first if there is no compiled code, for example
 * after Yarn 1 has installed it from git.
 *
 * This file must exist before the first build. Otherwise, `npx bench` would download the unrelated npm package "bench".
 */
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { nodeProblem } from './node-version.cjs';

const environmentExitCode = 3;
const program = new URL('../dist/src/cli/main.js', import.meta.url);
// `setup.mjs` exists only in a git clone, not in the npm package.
const setup = new URL('setup.mjs', import.meta.url);

if (nodeProblem !== null) {
  console.error(nodeProblem);
  process.exit(environmentExitCode);
}

try {
  if (existsSync(program)) await import(program.href);
  else if (existsSync(setup)) {
    process.argv.splice(2, 0, 'start');
    await import(setup.href);
  } else
    fail(
      'the installed package was not built, because npm install scripts were disabled',
      `Reinstall it with --ignore-scripts=false, or see ${fileURLToPath(new URL('../docs/install.md', import.meta.url))}`,
    );
} catch (error) {
  if (error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
  fail(error.message, 'A package is missing. Reinstall lockbench, or run "npm ci" in a clone of lockbench.');
}

/** @type {(reason: string, hint: string) => void} */
function fail(reason, hint) {
  process.stderr.write(`lockbench cannot start: ${reason}\n${hint}\n`);
  process.exitCode = environmentExitCode;
}
