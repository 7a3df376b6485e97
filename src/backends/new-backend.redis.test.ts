// @module-tag long
/** Adds a backend to a copy of the program, as ARCHITECTURE.md describes it. All commands must then know the backend. */
import { execFile } from 'node:child_process';
import { appendFileSync, cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { makeTempFolder, removeTempFolders } from '../cli/testing.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const copy = makeTempFolder();

/** The servers and the client are those of Redis, so that the test needs no further program. */
const backend = `import redis from '../redis/redis.js';
import { readHostPorts } from '../zookeeper/zookeeper-url.js';
export default {
  ...redis,
  product: 'FifthDB',
  addressHelp: 'addresses of your own FifthDB servers',
  variableNames: /FIFTH/,
  ownLockTopologies: ['single'],
  parseAddresses: readHostPorts,
  async client() {
    const open = await redis.client();
    return (request) => open({ ...request, client: 'ioredis' });
  },
  installation: async () => ({ ...(await redis.installation()), title: 'FifthDB' }),
};`;
const strategy = `import single from './single.js';
export default { ...single, name: 'fifth', backend: 'fifth' };`;

beforeAll(() => {
  cpSync(join(root, 'dist'), join(copy, 'dist'), {
    recursive: true,
    filter: (path) => !/\.(map|ts|test\.js)$/.test(path),
  });
  cpSync(join(root, 'package.json'), join(copy, 'package.json'));
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  mkdirSync(join(copy, 'dist/src/backends/fifth'));
  writeFileSync(join(copy, 'dist/src/backends/fifth/fifth.js'), backend);
  appendFileSync(join(copy, 'dist/src/backends/all.js'), "\nexport { default as fifth } from './fifth/fifth.js';\n");
  writeFileSync(join(copy, 'dist/strategies/fifth.js'), strategy);
});
afterAll(removeTempFolders);

/** Returns everything that a command has printed, with single spaces. */
function bench(command: string): Promise<string> {
  return new Promise((resolve) => {
    execFile(process.execPath, ['dist/src/cli/main.js', ...command.split(' ')], { cwd: copy }, (_, out, err) =>
      resolve(`${out}${err}`.replace(/\s+/g, ' ')),
    );
  });
}

it.each([
  ['--help', /--fifth .*addresses of your own FifthDB servers/],
  ['doctor', /ok FifthDB \//],
  ['--strategy fifth --fifth nowhere', /--fifth: "nowhere" is not a valid address/],
  ['--strategy fifth --keys 1 --contenders 2 --operations 20 --format json', /"backend": "fifth".*"grants": [1-9]/],
])('a new backend is known to lockbench %s', async (command, expected) => {
  expect(await bench(command)).toMatch(expected);
});
