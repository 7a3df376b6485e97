import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInThisContext } from 'node:vm';
import { afterAll, describe, expect, it } from 'vitest';
import { speedUpNodeRedis, withHashTable, type BuildClass } from './node-redis-classes.js';

const require = createRequire(import.meta.url);
const temporary = mkdtempSync(join(tmpdir(), 'lockbench-node-redis-'));
afterAll(() => rmSync(temporary, { recursive: true, force: true }));

const parentOf = (object: object): Record<string, unknown> => Object.getPrototypeOf(object) as Record<string, unknown>;
const commanderIn = (folder: string) => require(`${folder}/dist/lib/commander.js`) as { attachConfig: unknown };

/** Returns the keys of an object and of each of its prototypes, in their order. */
function layoutOf(object: object | null): readonly string[][] {
  return object === null ? [] : [Reflect.ownKeys(object).map(String), ...layoutOf(parentOf(object))];
}

describe.each(['redis', 'redis-v5'])('a client of %s', (name) => {
  const { createClient } = require(name) as typeof import('redis');
  const folder = dirname(createRequire(require.resolve(name)).resolve('@redis/client/package.json'));
  const command = { NUMBER_OF_KEYS: 0, parseCommand() {}, transformReply: () => 1 };
  // Each client needs its own address, because node-redis 6 reuses the class for equal options.
  const create = (port: number, script: string) =>
    createClient({
      socket: { port },
      modules: { ownModule: { command } },
      functions: { ownLibrary: { command } },
      scripts: { [script]: { ...command, SCRIPT: 'return 1', SHA1: '' } },
    });
  const layoutsOf = (client: ReturnType<typeof create>) =>
    [client, client.constructor, client.multi(), client.ownModule, client.ownLibrary].map(layoutOf);

  it('has the same classes as without the patch', () => {
    const [before, original] = [layoutsOf(create(1, 'unlock')), commanderIn(folder).attachConfig];
    speedUpNodeRedis([folder]);
    expect(commanderIn(folder).attachConfig).not.toBe(original);
    expect(layoutsOf(create(2, 'unlock'))).toEqual(before);
  });

  it('shares neither scripts nor patches with another client', () => {
    speedUpNodeRedis([folder]);
    const patched = create(3, 'unlock');
    Object.assign(patched.constructor.prototype as object, { get: 'patched' });
    Object.assign(parentOf(patched.json), { get: 'patched' });
    const other = create(4, 'renew');
    expect([patched.get, patched.json.get]).toEqual(['patched', 'patched']);
    expect([typeof other.get, typeof other.json.get]).toEqual(['function', 'function']);
    expect(['unlock' in other, 'renew' in other]).toEqual([false, true]);
  });
});

it.each([
  ['@redis/client', '5.8.2', 1],
  ['@redis/client', '1.6.0', 0],
  ['@redis/client', '7.0.0', 0],
  ['ioredis', '5.4.1', 0],
])('patches %s %s %i times', (name, version, times) => {
  const folder = join(temporary, version);
  mkdirSync(join(folder, 'dist/lib'), { recursive: true });
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name, version }));
  writeFileSync(join(folder, 'dist/lib/commander.js'), 'exports.attachConfig = () => {};');
  const seen = new Set([commanderIn(folder).attachConfig]);
  for (let call = 0; call < 2; call += 1) {
    speedUpNodeRedis([folder]);
    seen.add(commanderIn(folder).attachConfig);
  }
  expect(seen.size - 1).toBe(times);
});

it('ignores a known version whose files have moved', () => {
  writeFileSync(join(temporary, 'package.json'), JSON.stringify({ name: '@redis/client', version: '6.99.0' }));
  expect(() => speedUpNodeRedis([temporary])).not.toThrow();
});

it('adds the commands to a hash table', () => {
  setFlagsFromString('--allow-natives-syntax');
  const hasFixedLayout = runInThisContext('(object) => %HasFastProperties(object)') as (object: object) => boolean;
  const layouts: boolean[] = [];
  const build: BuildClass = ({ BaseClass, commands }) => {
    class Client extends BaseClass {}
    Object.assign(Client.prototype, commands);
    layouts.push(hasFixedLayout(Client.prototype));
    return Client;
  };
  const options = { BaseClass: Object, commands: { get() {}, set() {} } };
  build(options);
  withHashTable(build)(options);
  expect(layouts).toEqual([true, false]);
});
