import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { runPage } from '../reports/benchmark/page.js';
import { result, run } from '../reports/benchmark/testing.js';
import type { Reporter } from '../reports/shared/page.js';
import { makeTempFolder, removeTempFolders } from './testing.js';
import { publish } from './write-reports.js';

afterAll(removeTempFolders);

it('links from the folder of a report to the report of another run, if that exists', async () => {
  const top = makeTempFolder();
  const [linked, path] = [join(top, 'run 1'), join(top, 'slides', 'links.txt')];
  mkdirSync(linked);
  writeFileSync(join(linked, 'report.html'), '');
  const reporter = { render: (_, { linkTo }) => JSON.stringify([linked, top].map(linkTo!)) } as Reporter;
  const printed = { ...reporter, render: () => '' };
  await publish({ printed, files: [{ reporter, path }], brief: true }, runPage(result([run('a')])), 0, () => {});
  expect(JSON.parse(readFileSync(path, 'utf8'))).toEqual(['./../run%201/report.html', null]);
});
