/** The mitigations that have helped, each with its cost. */
import { appliesTo, hasHelped } from '../../scorecard/cures.js';
import type { Cure, ScorecardRow } from '../../scorecard/row.js';
import type { Cell, Table } from '../shared/page.js';
import { groupBy, inWords } from '../shared/text.js';

interface Tried {
  readonly row: ScorecardRow;
  readonly cure: Cure;
}

const settings: Readonly<Record<Cure['name'], string>> = {
  fsync: 'appendonly yes, appendfsync always',
  'delayed restart': 'stay down for longer than the longest TTL in use',
  WAIT: 'WAIT for all replicas (waitReplicas=all)',
  'synchronous replica': 'a synchronous replica',
};

const triedIn = (rows: readonly ScorecardRow[]): Tried[] =>
  rows.flatMap((row) => (row.cures ?? []).filter(({ name }) => appliesTo(row, name)).map((cure) => ({ row, cure })));
const headingOf = ({ against, name }: Cure): string => `against ${against}: ${settings[name]}`;

function priceOf({ row, cure }: Tried): string {
  const { name, freeLockUs, price } = cure;
  if (name === 'delayed restart') return 'the server is unavailable for that long';
  if (name === 'synchronous replica') return 'all writes stop while the only one is down';
  if (name === 'WAIT') return price?.outcome === 'no lock' ? 'no lock after a server dies' : 'waits for each replica';
  if (freeLockUs === undefined || row.freeLockUs === null) return 'not measured';
  return `acquire takes ${(freeLockUs / row.freeLockUs).toFixed(1)} times as long`;
}

function priceCell(tried: Tried): Cell {
  const { row, cure } = tried;
  const texts = [
    `Without the mitigation, this test broke the lock: ${cure.without.command}`,
    'With the mitigation, it did not.',
  ];
  const detail = {
    title: `${row.strategy}, ${headingOf(cure)}`,
    texts,
    story: cure.with.story ?? [],
    command: cure.with.command,
  };
  return { text: priceOf(tried), detail };
}

export function cureTables(rows: readonly ScorecardRow[]): readonly Table[] {
  const helped = triedIn(rows).filter(({ cure }) => hasHelped(cure));
  const lines = groupBy(helped, ({ cure }) => headingOf(cure)).flatMap(([, of]) => of);
  if (lines.length === 0) return [];
  const remarks = triedIn(rows)
    .filter(({ cure }) => cure.with.outcome === 'BROKEN')
    .map(({ row, cure }) => `${row.strategy} broke in spite of the mitigation ${headingOf(cure)}.`);
  const withFsync = lines.filter(({ cure }) => cure.name === 'fsync').map(({ row }) => row);
  const others = rows.filter((row) => row.backend === 'redis' && appliesTo(row, 'fsync') && !withFsync.includes(row));
  if (withFsync.length > 0 && others.length > 0)
    remarks.push(`No test has shown whether fsync helps ${inWords(others.map(({ strategy }) => strategy))}.`);
  if (lines.some(({ cure }) => cure.name === 'delayed restart'))
    remarks.push('A delayed restart helps neither a lock without an expiry nor fencing tokens.');
  if (withFsync.length > 0 && rows.some((row) => row.backend === 'redis' && !appliesTo(row, 'fsync')))
    remarks.push('With replicas, keep persistence on too: a primary that restarts empty wipes its replicas.');
  return [
    {
      kind: 'table',
      isLeading: true,
      isWide: true,
      label: 'mitigation',
      rows: lines.map(({ row, cure }) => ({ label: row.strategy, heading: headingOf(cure) })),
      columns: [{ title: 'cost', cells: lines.map(priceCell) }],
      remarks: ['Each mitigation addresses one fault only.', ...remarks],
    },
  ];
}
