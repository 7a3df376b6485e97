/** Opens the results that earlier commits have stored. They are in `test-data/released`, and are never changed. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { omit } from '../base/omit.js';
import { listPlugins } from '../user-code/plugins.js';
import { formatNumber, formatUs } from '../base/units.js';
import { checkCommand } from '../cli/check.js';
import { parseArguments } from '../cli/parse.js';
import { pageOf } from '../cli/report.js';
import { makeTempFolder, removeTempFolders } from '../cli/testing.js';
import type { Plan, Result, RunResult, Verdict } from '../contract/index.js';
import { openCatalogue } from '../plan/catalogue.js';
import { restorePlan, storedOptions } from '../plan/stored-plan.js';
import { parseStoredPlan } from './plan.js';
import { figureText } from '../reports/comparison/words.js';
import type { Page, Reporter } from '../reports/shared/page.js';
import { printed } from '../reports/shared/testing.js';
import type { CompareDocument } from '../measure/compare/document.js';
import { type Sweep } from '../measure/sweeps/sweep.js';

const released = fileURLToPath(new URL('../../../test-data/released/', import.meta.url));
const reporters = await listPlugins<Reporter>('reporter');
const folders = readdirSync(released, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .flatMap(({ name: version }) =>
    readdirSync(join(released, version, 'results')).map((name) => join(version, 'results', name)),
  );
const foldersWith = (file: string): string[] => folders.filter((folder) => existsSync(join(released, folder, file)));
const read = (folder: string, file: string): unknown => JSON.parse(readFileSync(join(released, folder, file), 'utf8'));

afterAll(removeTempFolders);

const currentCheck = (check: string): string => check.replace('mutual-exclusion-cell', 'mutual-exclusion-recheck');

/** Returns the paths at which `opened` lacks a value of `stored`, or has another one. */
function lostValues(stored: unknown, opened: unknown, path = ''): string[] {
  if (typeof stored !== 'object' || stored === null) return stored === opened ? [] : [`${path}=${String(stored)}`];
  const fields = Object(opened) as Record<string, unknown>;
  return Object.entries(stored).flatMap(([name, value]) => lostValues(value, fields[name], `${path}.${name}`));
}

/** The values that get another name or form, which the tests of each migration check, and the 0 for "not counted". */
const converted = [
  /^\.(schemaVersion|folder)=/,
  /\.(engine|upperBound|waitsAsAsked|target)=|\.addresses\.|\.external\.\d|\.pairs\.\d+\.\w+\.cycles=/,
  /\.check=mutual-exclusion-cell$|\.name=story$|\.evidence\.\d+=|\.faults\.\d+\.what=/,
  /\.(commandsPerGrant|roundTripsPerGrant|discardMs)=0$/,
];

/** Returns the stored values that the JSON report lacks. */
function lostIn(page: Page, stored: unknown): string[] {
  // Some files of version 2 list one check twice, the second time under its name of version 1.
  const withoutRepeats = (name: string, value: unknown): unknown =>
    name === 'verdicts'
      ? (value as Verdict[]).filter(
          ({ check }, at, all) => all.findIndex((one) => currentCheck(one.check) === currentCheck(check)) === at,
        )
      : value;
  const lost = lostValues(JSON.parse(JSON.stringify(stored, withoutRepeats)), JSON.parse(reportIn('json', page)));
  return lost.filter((path) => !converted.some((pattern) => pattern.test(path)));
}

const schemaOf = (name: string): object =>
  JSON.parse(readFileSync(join(released, `../../results/schema/${name}.schema.json`), 'utf8')) as object;
const schemas = new Ajv2020({ allowUnionTypes: true, schemas: ['summary', 'compare', 'study'].map(schemaOf) });

/** Returns the violations of today's JSON schema, which allows no unknown fields. */
function violationsOf(schema: string, page: Page): unknown {
  return schemas.validate(`urn:lockbench:schema:${schema}`, JSON.parse(reportIn('json', page))) ? [] : schemas.errors;
}

function reportIn(format: string, page: Page): string {
  const reporter = reporters.find(({ name }) => name === format)!;
  return printed(reporter, page, 200);
}

/** Removes line breaks, and the markup of options, and the escapes of HTML, XML, Markdown and GitHub messages. */
function plain(text: string): string {
  const characters: Readonly<Record<string, string>> = { lt: '<', gt: '>', quot: '"', amp: '&' };
  return text
    .replace(/<span class="option">(.*?)<\/span>/g, '$1')
    .replace(/&(lt|gt|quot|amp);/g, (_, name: string) => characters[name])
    .replace(/%(25|3A|2C|0A)/g, (_, code: string) => String.fromCharCode(parseInt(code, 16)))
    .replace(/\\(?=[^\w\s])/g, '')
    .replaceAll(';', ',')
    .replace(/\s+/g, ' ');
}

const failedChecks = ({ verdicts }: RunResult): readonly Verdict[] =>
  verdicts.filter(({ verdict }) => verdict === 'fail');

function figuresOf({ throughputHz, handoffHz, waitUs, latencyUs }: RunResult): readonly string[] {
  const latencies = [waitUs, latencyUs.acquire, latencyUs.release].flatMap(({ p50, p99 }) => [p50, p99]);
  return [formatNumber(throughputHz), formatNumber(handoffHz), ...latencies.filter((us) => us !== null).map(formatUs)];
}

function reportText(run: RunResult): readonly string[] {
  return [
    run.strategy,
    ...figuresOf(run),
    ...run.faults.map(({ name }) => name),
    ...run.thresholds.map(({ text }) => text),
    ...(run.lockTest?.findings ?? []).flatMap(({ story }) => (story === undefined ? [] : `--story ${story.number}`)),
    ...failedChecks(run)
      .map(({ check }) => currentCheck(check))
      .slice(0, 1),
  ];
}

/** Text that each format must contain for a run. Other formats contain at least its name. */
const expectedText: Readonly<Record<string, (run: RunResult) => readonly string[]>> = {
  table: reportText,
  markdown: reportText,
  html: reportText,
  csv: (run) => [
    run.strategy,
    ...[run.throughputHz, run.handoffHz, run.attempts, run.grants, run.fairness.jain].map(String),
    ...[run.waitUs, ...Object.values(run.latencyUs)].flatMap((latency) =>
      Object.values(latency).flatMap((value: number | null) => (value === null ? [] : String(value))),
    ),
    ...run.verdicts.map(({ check }) => currentCheck(check)),
    ...run.faults.map(({ name }) => name),
    ...run.thresholds.map(({ text, ok }) => `${text} ${ok ? 'met' : 'crossed'}`),
  ],
  junit: (run) => [
    ...run.verdicts.map(({ check }) => `name="${currentCheck(check)}"`),
    ...run.thresholds.map(({ text }) => `name="${text}"`),
  ],
  github: (run) => [run.strategy, `throughput ${formatNumber(run.throughputHz)}/s`],
  'github-action-benchmark': ({ nodes, latencyUs: { acquire } }) =>
    nodes === 0 || acquire.p50 === null ? [] : [`"value": ${acquire.p50}`],
  'github-action-benchmark-bigger': (run) => (run.nodes === 0 ? [] : [`"value": ${run.throughputHz}`]),
};

describe.each(foldersWith('summary.json'))('the run %s', async (folder) => {
  const stored = read(folder, 'summary.json') as Result;
  const page = await pageOf(join(released, folder));

  it('has all its values in JSON of the current schema', () => {
    expect(lostIn(page, stored)).toEqual([]);
    expect(violationsOf('summary:2', page)).toEqual([]);
  });

  it.each(reporters.map(({ name }) => name))(
    'has all its figures, verdicts, faults and thresholds in the format %s',
    (format) => {
      const text = plain(reportIn(format, page));
      const expected = stored.runs.flatMap(expectedText[format] ?? (({ strategy }) => [strategy]));
      for (const one of expected) expect(text).toContain(plain(one));
      // A run without these figures must not get made-up ones.
      if (expected.length === 0) expect(text).not.toMatch(/: (acquire p50|grants)"/);
    },
  );
});

/** Returns the folder with the user's locks. The one of version 1 is first upgraded as the changelog says. */
function programsOf(folder: string): string {
  const programs = join(released, folder, '../../programs/');
  if (!folder.startsWith('1661b1c')) return programs;
  const upgraded = makeTempFolder();
  const source = readFileSync(join(programs, 'bare-lock.mjs'), 'utf8');
  writeFileSync(
    join(upgraded, 'bare-lock.mjs'),
    source.replace('engine:', 'backend:').replace('judge:', 'guarantees:'),
  );
  return `${upgraded}/`;
}

describe.each(foldersWith('plan.json'))('the plan of %s', (folder) => {
  it('leads to the same settings', async () => {
    // The plan contains the path of a lock that the user has written.
    const text = readFileSync(join(released, folder, 'plan.json'), 'utf8').replaceAll('/home/me/', programsOf(folder));
    const parsed = parseStoredPlan(text);
    const plan = restorePlan(parsed, await openCatalogue(storedOptions(parsed)));
    const stored = JSON.parse(text) as Plan & { readonly addresses?: unknown };
    expect(plan).toMatchObject({
      ...omit(stored, 'schemaVersion', 'external', 'addresses'),
      strategies: stored.strategies.map(({ label, name, file, options, client, topology, retry }) => {
        return { label, name, file, options, client, topology, retry };
      }),
    });
    const addresses = JSON.stringify([stored.external, stored.addresses]).match(/"host"/g) ?? [];
    expect(Object.values(plan.external).flat()).toHaveLength(addresses.length);
  });
});

/** Runs the command `check` in this process, and returns its standard output. */
async function printedByCheck(folder: string): Promise<string> {
  let out = '';
  using _stdout = vi.spyOn(process.stdout, 'write').mockImplementation((text, done: unknown) => {
    out += String(text);
    (done as () => void)();
    return true;
  });
  using _stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  // Otherwise, the report would go to the summary page of the GitHub job that runs the tests.
  for (const name of ['GITHUB_ACTIONS', 'GITHUB_STEP_SUMMARY']) vi.stubEnv(name, '');
  onTestFinished(() => void vi.unstubAllEnvs());
  await checkCommand(await parseArguments(['check', join(released, folder), '--format', 'json'], ['check']));
  return out;
}

describe.each(foldersWith('history'))('the records of %s', (folder) => {
  it('lead to the same verdicts', async () => {
    const out = await printedByCheck(folder);
    expect(out).not.toBe('');
    const checked = JSON.parse(out) as Result;
    const { runs } = read(folder, 'summary.json') as Result;
    const found = (of: RunResult): unknown =>
      Object.fromEntries(
        of.verdicts.map(({ check, verdict, violations }) => [currentCheck(check), [verdict, violations]]),
      );
    expect(checked.runs.map(found)).toMatchObject(runs.map(found));
  });
});

describe.each(foldersWith('compare.json'))('the comparison %s', async (folder) => {
  const stored = read(folder, 'compare.json') as CompareDocument;
  const page = await pageOf(join(released, folder));

  it('has all its values in JSON of the current schema', () => {
    expect(lostIn(page, stored)).toEqual([]);
    expect(violationsOf('compare:2', page)).toEqual([]);
  });

  it.each(['table', 'markdown', 'html', 'csv', 'junit'])('has its verdict and figures in the format %s', (format) => {
    const text = plain(reportIn(format, page));
    const labels: Record<string, string> = { invalid: 'INCONCLUSIVE', improvement: 'faster' };
    const isForPrograms = format === 'csv' || format === 'junit';
    expect(text).toContain(isForPrograms ? stored.verdict : (labels[stored.verdict] ?? stored.verdict));
    for (const metric of stored.metrics)
      for (const value of [metric.baseline, metric.candidate])
        expect(text).toContain(format === 'csv' ? String(value ?? '') : figureText(metric, value));
  });
});

describe.each(foldersWith('study.json'))('the sweep %s', async (folder) => {
  const stored = read(folder, 'study.json') as Sweep;
  const page = await pageOf(join(released, folder));

  it('has all its values in JSON of the current schema', () => {
    expect(lostIn(page, stored)).toEqual([]);
    expect(violationsOf('study:1', page)).toEqual([]);
  });

  it.each(['table', 'markdown', 'html', 'csv'])('has the figures of all runs in the format %s', (format) => {
    const text = plain(reportIn(format, page));
    for (const { result } of stored.runs)
      for (const { throughputHz, strategy } of result!.runs)
        for (const expected of [strategy, format === 'csv' ? String(throughputHz) : formatNumber(throughputHz)])
          expect(text).toContain(expected);
  });
});
