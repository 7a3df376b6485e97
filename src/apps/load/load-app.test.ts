import { expect, it } from 'vitest';
import { Project } from '../../user-code/guard/guard.testing.js';

const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);

it('ends a load test whose app starts a program while it loads, even if the app catches the error', async () => {
  const project = new Project('old');
  const { said } = await project.run("try { cp.execSync('rm old') } catch {} export const calls = { buy() {} };", {
    before: `const { loadApp } = await import(${urlOf('./load-app.js')});
      const { GuardFolder } = await import(${urlOf('../../user-code/guard/guard-folder.js')});
      const source = { file: import.meta.dirname + '/app.mjs', calls: {}, urls: {}, folder: new GuardFolder(say).path };
      await loadApp(source, (error) => say(error.code), { isInCall: () => false });`,
  });
  expect([project.files(), said]).toEqual([{ old: 'old' }, ['NO_CONSENT']]);
});
