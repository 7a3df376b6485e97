/** Checks the arguments of a client such as psql for its shim. If the client may run, prints the PATH without the shims. */
import { basename, dirname } from 'node:path';
import { preloadOption, reportRefusal } from './guard-folder.js';
import { inheritedSettings, evaluatePrograms } from './guard-rules.js';
import { inspectClient } from './inspect-program.js';

const [shim = '', ...args] = process.argv.slice(2);
const context = { env: process.env, cwd: process.cwd(), shims: dirname(shim), preload: preloadOption };
const error = evaluatePrograms([inspectClient(basename(shim), args, context)], inheritedSettings());
if (error === null) process.stdout.write((process.env['PATH'] ?? '').replaceAll(`${context.shims}:`, ''));
else {
  reportRefusal(dirname(context.shims), error);
  process.stderr.write(`lockbench: ${error.message}\n`);
  process.exitCode = 1;
}
