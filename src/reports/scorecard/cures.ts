/** The cures that have helped, each with its price and with what still breaks the lock. */
import { commandLine } from '../../base/command-line.js';
import { choose, mostNamed, needsSynchronousReplicas } from '../../scorecard/choice.js';
import { hasHelped } from '../../scorecard/cures.js';
import type { Cure, ScorecardRow } from '../../scorecard/row.js';
import type { Cell, Table } from '../shared/page.js';
import { groupBy, inWords } from '../shared/text.js';
import { isOpen } from '../../scorecard/cell.js';

interface Tried {
  readonly row: ScorecardRow;
  readonly cure: Cure;
}

const settings: Readonly<Record<Cure['name'], string>> = {
  fsync: 'fsync always',
  'delayed restart': 'restart only after a TTL',
  WAIT: 'WAIT for all replicas (waitReplicas=all)',
  'synchronous replica': 'a synchronous replica',
};

const triedIn = (rows: readonly ScorecardRow[]): Tried[] =>
  rows.flatMap((row) => (row.cures ?? []).map((cure) => ({ row, cure })));
const headingOf = ({ against, name }: Cure): string => `against ${against}: ${settings[name]}`;

function priceOf({ row, cure }: Tried): string {
  const { name, freeLockUs, price } = cure;
  if (name === 'delayed restart') return 'the server is out for a TTL';
  if (name === 'synchronous replica') return 'no lock without the replica';
  if (name === 'WAIT') return price?.outcome === 'no lock' ? 'no lock after a server dies' : 'waits for each replica';
  if (freeLockUs === undefined || row.freeLockUs === null) return 'not measured';
  return `free lock takes ${(freeLockUs / row.freeLockUs).toFixed(1)} times as long`;
}

function limitOf({ row, cure: { limit } }: Tried): Cell {
  if (limit === undefined) return { text: 'not tested' };
  if (limit.outcome !== 'BROKEN') return { text: isOpen(limit) ? limit.outcome : 'not seen' };
  const text = limit.fault === 'clock-jump' ? 'clock jumps' : 'restart without data';
  const texts = row.topology === 'quorum' ? ['The lock is on a bare majority.'] : [];
  return {
    text,
    detail: { title: `${row.strategy}: ${text}`, texts, story: limit.story ?? [], command: limit.command },
  };
}

function priceCell(tried: Tried): Cell {
  const { row, cure } = tried;
  const texts = [`Without the cure, this test broke the lock: ${cure.without.command}`, 'With the cure, it did not.'];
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
    .map(({ row, cure }) => `${row.strategy} broke in spite of the cure ${headingOf(cure)}.`);
  const withFsync = lines.filter(({ cure }) => cure.name === 'fsync').map(({ row }) => row);
  const others = rows.filter((row) => row.backend === 'redis' && !withFsync.includes(row));
  if (withFsync.length > 0 && others.length > 0)
    remarks.push(`No test has shown whether fsync helps ${inWords(others.map(({ strategy }) => strategy))}.`);
  if (lines.some(({ cure }) => cure.name === 'delayed restart'))
    remarks.push('A delayed restart helps neither a lock without an expiry nor fencing tokens.');
  return [
    {
      kind: 'table',
      isLeading: true,
      isWide: true,
      label: 'cure',
      rows: lines.map(({ row, cure }) => ({ label: row.strategy, heading: headingOf(cure) })),
      columns: [
        { title: 'price', cells: lines.map(priceCell) },
        { title: 'still broken by', cells: lines.map(limitOf) },
      ],
      remarks,
    },
  ];
}

export function staleWriteNotes(rows: readonly ScorecardRow[]): readonly string[] {
  if (!rows.some(({ cells }) => cells.some(({ outcome, event }) => outcome === 'late write' && !event))) return [];
  const names = choose(rows)
    .fenced.slice(0, mostNamed)
    .map((row) => row.strategy + (needsSynchronousReplicas(row) ? ' (with synchronous replicas)' : ''));
  const advice = 'Against stale writes, let your storage check the fencing tokens of';
  if (names.length > 0) return [`${advice} ${inWords(names, 'or')}.`];
  return [`${advice} postgres-lease or etcd. To test them: ${commandLine('scorecard --strategy postgres-lease,etcd')}`];
}
