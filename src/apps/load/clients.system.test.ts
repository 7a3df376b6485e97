import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { appsFolder, installPackages } from '../../cli/e2e/apps.testing.js';

it.each([
  ['', ''],
  ["delete require('tarn').Pool.prototype.numUsed", 'tarn'],
])(
  'the hooks fit the newest clients and pools, or say that they do not: %s',
  async (change, unfit) => {
    await installPackages();
    const program = `for (const name of ['ioredis', 'redis', 'pg', 'postgres', 'knex', 'sequelize-pool']) require(name); ${change};
    import('${new URL('./clients.js', import.meta.url).href}').then(({ watchClients }) => watchClients(process.cwd() + '/app.js'))
      .then(({ unfit }) => console.log(unfit.join()))`;
    expect(execFileSync(process.execPath, ['-e', program], { cwd: appsFolder, encoding: 'utf8' }).trim()).toBe(unfit);
  },
  300_000,
);
