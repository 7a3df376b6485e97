/**
 * Opens results of earlier versions of lockbench. They are stored beside this file, in a folder for each version, and
 * are never changed.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { currentCheck, withoutEarlierVerdicts } from '../../base/earlier-names.js';
import { omit } from '../../base/omit.js';
import { listPlugins } from '../../user-code/plugins.js';
import { formatNumber, formatUs } from '../../base/units.js';
import { pageOf } from '../../cli/report.js';
import { bench, removeTempFolders } from '../../cli/testing.js';
import type { Plan, Result, RunResult, Verdict } from '../../contract/index.js';
import { openCatalogue } from '../../plan/catalogue.js';
import { parseStoredPlan, restorePlan, storedOptions } from '../../plan/stored-plan.js';
import { figureText } from '../../reports/comparison/words.js';
import type { Page, Reporter } from '../../reports/shared/page.js';
import { printed } from '../../reports/shared/testing.js';
import type { CompareDocument } from '../../measure/compare/document.js';
import { mapResults, type Sweep } from '../../measure/sweeps/sweep.js';
import { lostFields, releasedDocument } from './fields.testing.js';

const released = fileURLToPath(new URL('../../../../test-data/released/', import.meta.url));
const reporters = await listPlugins<Reporter>('reporter');
const folders = readdirSync(released, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .flatMap(({ name: version }) =>
    readdirSync(join(released, version, 'results')).map((name) => join(version, 'results', name)),
  );
const foldersWith = (file: string): string[] => folders.filter((folder) => existsSync(join(released, folder, file)));
const read = (folder: string, file: string): unknown => JSON.parse(readFileSync(join(released, folder, file), 'utf8'));

afterAll(removeTempFolders);

/** A result of any version. Its verdicts can contain sentences as evidence. */
type StoredResult = Omit<Result, 'schemaVersion'> & { readonly schemaVersion: 1 | 2 };

/** Removes the verdict with the earlier name for the only version that did not write it. */
const asWrittenBy = (folder: string, result: Result): Result =>
  folder.startsWith('72363dd') ? withoutEarlierVerdicts(result) : result;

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

describe.each(foldersWith('summary.json'))('the run %s', (folder) => {
  const stored = read(folder, 'summary.json') as StoredResult;
  const page = pageOf(join(released, folder));

  it('has the same content as JSON', () => {
    const format = stored.schemaVersion === 1 ? 'json-v1' : 'json';
    const document = JSON.parse(reportIn(format, page)) as Result;
    expect(asWrittenBy(folder, document)).toMatchObject(omit(stored, 'folder'));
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

describe.each(foldersWith('plan.json'))('the plan of %s', (folder) => {
  it('leads to the same settings', async () => {
    // The plan contains the path of a lock that the user has written.
    const text = readFileSync(join(released, folder, 'plan.json'), 'utf8').replaceAll(
      '/home/me/',
      join(released, folder, '../../programs/'),
    );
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

describe.each(foldersWith('history'))('the records of %s', (folder) => {
  it('lead to the same verdicts', async () => {
    const { out, err } = await bench(['check', join(released, folder), '--format', 'json']).ended;
    expect(out, err).not.toBe('');
    const checked = JSON.parse(out) as Result;
    const { runs } = read(folder, 'summary.json') as StoredResult;
    const found = (of: RunResult): unknown =>
      Object.fromEntries(of.verdicts.map(({ check, verdict, violations }) => [check, [verdict, violations]]));
    expect(checked.runs.map(found)).toMatchObject(runs.map(found));
  });
});

describe.each(foldersWith('compare.json'))('the comparison %s', (folder) => {
  const stored = read(folder, 'compare.json') as CompareDocument;
  const page = pageOf(join(released, folder));

  it('has the same results as JSON', () => {
    expect(JSON.parse(reportIn('json', page))).toMatchObject(omit(stored, 'schemaVersion', 'folder', 'plan'));
  });

  it('has all fields of version 1 in the format json-v1', () => {
    const first: unknown = JSON.parse(reportIn('json-v1', page));
    const lost = lostFields(releasedDocument('1661b1c/results/comparison/compare.json'), first);
    // Each lock and each client has other options.
    expect(lost.filter((field) => !/options\./i.test(field))).toEqual([]);
    expect(first).toMatchObject(folder.startsWith('1661b1c') ? omit(stored, 'folder') : { schemaVersion: 1 });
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

describe.each(foldersWith('study.json'))('the sweep %s', (folder) => {
  const stored = read(folder, 'study.json') as Sweep;
  const page = pageOf(join(released, folder));

  it('has the same content as JSON', () => {
    const document = JSON.parse(reportIn('json', page)) as Sweep;
    expect(mapResults(document, (result) => asWrittenBy(folder, result))).toMatchObject(omit(stored, 'folder'));
  });

  it.each(['table', 'markdown', 'html', 'csv'])('has the figures of all runs in the format %s', (format) => {
    const text = plain(reportIn(format, page));
    for (const { result } of stored.runs)
      for (const { throughputHz, strategy } of result!.runs)
        for (const expected of [strategy, format === 'csv' ? String(throughputHz) : formatNumber(throughputHz)])
          expect(text).toContain(expected);
  });
});
