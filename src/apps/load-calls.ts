/** Loads and checks the file of an application test, and converts the values of its app. */
import { join } from 'node:path';
import { LockbenchError, type Calls } from '../contract/index.js';
import { documentPath } from '../base/documents.js';
import { explainImportError, importFile } from '../user-code/import-file.js';
import { compiledVariable } from '../user-code/load-limit.js';

/** An application test after loading. `calls` is empty in a test of jobs alone. */
export type LoadedCalls = Calls & Required<Pick<Calls, 'calls'>>;

/** @param folder A temporary folder that all processes of the test share. */
export async function loadCalls(file: string, folder: string): Promise<LoadedCalls> {
  const { compilerFor } = await import('../user-code/compiler-hooks.js');
  process.env[compiledVariable] = join(folder, 'compiled');
  // An app can also import TypeScript later, as in `setup`.
  const module = await importFile(file, false, compilerFor(file) === null ? undefined : true).catch(
    async (cause: unknown) => {
      if (cause instanceof LockbenchError) throw cause;
      const { reason, hint } = await explainImportError(file, cause);
      throw new LockbenchError('BAD_PLUGIN', `${file} cannot be loaded: ${reason}`, hint, { cause });
    },
  );
  // TypeScript can compile `export default` to the field `default` of a CommonJS module.
  const exported = module['default'] as Record<string, unknown> | undefined;
  // CommonJS has no await at the top of a file, so it may export a promise.
  const all = await Promise.all([exported, exported?.['default'], module].map(async (one) => one));
  const found: unknown = all.find((one) => Object(one).calls !== undefined) ?? withoutCalls(all[1] ?? all[0] ?? module);
  const problem = problemOf(Object(found) as Record<string, unknown>);
  if (problem === null) return found as LoadedCalls;
  throw new LockbenchError('BAD_PLUGIN', `${file}: ${problem}`, `See ${documentPath('calls-file.md')}.`);
}

/** Completes a test of jobs alone. An unknown function or object suggests that `calls` is missing or misspelt. */
function withoutCalls(exported: unknown): unknown {
  if (typeof exported !== 'object' || exported === null) return exported;
  const { setup: _setup, check: _check, jobs: _jobs, ignore: _ignore, ...others } = exported as Record<string, unknown>;
  const hasOthers = Object.entries(others).some(
    ([name, one]) => !/^(default|module\.exports)$/.test(name) && Object(one) === one,
  );
  return hasOthers ? exported : Object.create(exported, { calls: { value: {} } });
}

function problemOf({
  calls,
  setup,
  check,
  ignore,
  weights,
  jobs = {},
  ...others
}: Record<string, unknown>): string | null {
  for (const [name, value] of Object.entries({ setup, check, ignore, weights })) {
    const misspelt = Object.keys(others).find(
      (one) => one.toLowerCase().replace(/[_-]|[sd]$/g, '') === name.replace(/s$/, ''),
    );
    if (value === undefined && misspelt !== undefined)
      return `lockbench does not recognise ${misspelt}. Rename it to ${name}`;
  }
  if (typeof calls !== 'object' || calls === null || Array.isArray(calls))
    return 'calls must be an object with a function for each call: export default { calls: { pay: ({ id }) => pay(id) } }';
  const [wrong] = Object.entries(calls).find(([, call]) => typeof call !== 'function') ?? [];
  if (wrong !== undefined) return `calls.${wrong} must be a function, such as ({ id }) => ${wrong}(id)`;
  const [other] = Object.entries({ setup, check }).find(([, one]) => one != null && typeof one !== 'function') ?? [];
  if (other !== undefined) return `${other} must be a function`;
  if (
    Object.prototype.toString.call(jobs) !== '[object Object]' ||
    Object.values(jobs as object).some((one) => typeof one !== 'function')
  )
    return 'jobs must be an object with a function for each handler, such as { mailer: () => sendNextMail() }';
  const ofWeights = weights === undefined ? null : problemOfWeights(weights, Object.keys(calls));
  if (ofWeights !== null) return ofWeights;
  return [ignore ?? []].flat().every((one) => typeof one === 'string')
    ? null
    : "ignore must be a list of names, such as ['audit_log', 'orders.attempts']";
}

function problemOfWeights(weights: unknown, names: readonly string[]): string | null {
  if (Object.prototype.toString.call(weights) !== '[object Object]')
    return `weights must be an object with a number for each call, such as { ${names[0]}: 9 }`;
  const all = Object.entries(weights as Record<string, unknown>);
  const [unknown] = all.find(([name]) => !names.includes(name)) ?? [];
  if (unknown !== undefined) return `weights has ${unknown}, but the calls are ${names.join(', ')}`;
  const [wrong] = all.find(([, one]) => !/^\d*\.?\d+(e-?\d+)?$/.test(String(one))) ?? [];
  if (wrong !== undefined) return `weights.${wrong} must be a number, and not negative`;
  return all.filter(([, one]) => Number(one) === 0).length < names.length
    ? null
    : 'at least one weight must be above 0';
}

/** Converts a value of the app to data that JSON can hold. */
export function plainData(value: unknown, parents: readonly unknown[] = []): unknown {
  if (typeof value === 'bigint') return String(value);
  if (typeof value === 'function' || typeof value === 'symbol') return null;
  if (typeof value !== 'object' || value === null) return value ?? null;
  if (parents.includes(value) || parents.length > 8) return null;
  const inner = (one: unknown): unknown => plainData(one, [...parents, value]);
  if (ArrayBuffer.isView(value)) return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('hex');
  if (value instanceof Error) return { error: value.message };
  if (typeof Reflect.get(value, 'toJSON') === 'function') return inner((value as { toJSON(): unknown }).toJSON());
  if (value instanceof Map) return inner(Object.fromEntries(value as Map<string, unknown>));
  if (Array.isArray(value) || value instanceof Set) return Array.from(value as Iterable<unknown>, inner);
  const fields = Object.entries(value).filter(([name]) => !name.startsWith('_') || name === '_id');
  return Object.fromEntries(fields.map(([name, one]) => [name, inner(one)]));
}

/** Returns the result of `setup` in a form that other processes can receive. */
export function copyOfGiven(given: unknown): unknown {
  try {
    return structuredClone(given);
  } catch {
    return plainData(given);
  }
}
