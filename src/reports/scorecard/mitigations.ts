/** Lists each tested mitigation once, with the locks that it helped, what it prevents, and what it costs. */
import { inWords } from '../../base/words.js';
import { appliesTo, hasHelped } from '../../scorecard/mitigations.js';
import type { Mitigation, ScorecardRow } from '../../scorecard/row.js';
import { postgresCondition, postgresConditionDocs } from '../shared/advice.js';
import type { LabelledLine, LabelledLines } from '../shared/diagnostic-blocks.js';

interface Tried {
  readonly row: ScorecardRow;
  readonly mitigation: Mitigation;
}

const settings: Readonly<Record<Mitigation['name'], string>> = {
  fsync: 'appendonly yes, appendfsync always',
  'delayed restart': 'Keep a crashed server down for longer than your longest TTL',
  WAIT: 'WAIT for all replicas: waitReplicas=all',
  'synchronous replica': 'Use a synchronous replica',
};

/** By the stored value of `against`. */
const harms: Readonly<Record<string, string>> = {
  'a power loss': 'losing a lock in a power failure',
  'lost data': 'two holders after an empty restart',
  'a lagging replica': 'two holders after a lagging replica is promoted',
  'a split': 'two holders in a network partition',
};

const harmOf = ({ mitigation }: Tried): string => harms[mitigation.against] ?? mitigation.against;
const locksOf = (tried: readonly Tried[]): string[] => [...new Set(tried.map(({ row }) => row.strategy))];

function triedIn(rows: readonly ScorecardRow[]): readonly Tried[] {
  return rows.flatMap((row) =>
    (row.cures ?? []).filter(({ name }) => appliesTo(row, name)).map((mitigation) => ({ row, mitigation })),
  );
}

function costOf({ row, mitigation }: Tried): string {
  const { name, freeLockUs, price } = mitigation;
  if (name === 'delayed restart') return 'that server is unavailable for that long';
  if (name === 'synchronous replica')
    return 'all writes to the database stop while the only synchronous replica is down';
  if (name === 'WAIT')
    return price?.outcome === 'no lock'
      ? 'nobody can acquire after a server dies'
      : 'each acquire waits for all replicas';
  if (freeLockUs === undefined || row.freeLockUs === null) return 'not measured';
  return `acquire takes ${(freeLockUs / row.freeLockUs).toFixed(1)} times as long on this disk`;
}

/** Returns a line for each distinct text. It names its locks unless it holds for all locks in the heading. */
function linesFor(label: string, helped: readonly Tried[], textOf: (tried: Tried) => string): LabelledLine[] {
  return [...Map.groupBy(helped, textOf)].map(([text, some]) => ({
    label,
    text: locksOf(some).length === locksOf(helped).length ? text : `${text} (${locksOf(some).join(', ')})`,
  }));
}

function limitsOf(
  name: Mitigation['name'],
  helped: readonly Tried[],
  rows: readonly ScorecardRow[],
): readonly string[] {
  if (helped.length === 0) return [];
  if (name === 'delayed restart') return ['does not restore fencing counters, or help a lock without an expiry'];
  if (name !== 'fsync') return [];
  const onRedis = rows.filter(({ backend }) => backend === 'redis');
  const unproven = onRedis.filter((row) => appliesTo(row, name) && !helped.some((one) => one.row === row));
  const limits: string[] = [];
  if (unproven.length > 0) limits.push(`not shown to help ${inWords(unproven.map(({ strategy }) => strategy))}`);
  if (onRedis.some((row) => !appliesTo(row, name)))
    limits.push(
      'does not make a failover safe. With replicas, keep persistence on anyway: a primary that restarts empty wipes them',
    );
  return limits;
}

function mitigationLines(tried: readonly Tried[], rows: readonly ScorecardRow[]): readonly LabelledLine[] {
  const { name } = tried[0].mitigation;
  const helped = tried.filter(({ mitigation }) => hasHelped(mitigation));
  const failed = tried.filter(({ mitigation }) => mitigation.with.outcome === 'BROKEN');
  const byHarm = [...Map.groupBy(failed, harmOf)];
  const limits = [
    ...byHarm.map(([harm, some]) => `for ${inWords(locksOf(some))}, it did not prevent ${harm}`),
    ...limitsOf(name, helped, rows),
  ];
  const needsDurability = name === 'synchronous replica' && helped.length > 0;
  const durability = { label: 'requires', text: `A replica alone is not enough: ${postgresCondition}. See` };
  const heading = helped.length === 0 ? settings[name] : `${settings[name]} (${locksOf(helped).join(', ')})`;
  return [
    ...linesFor('prevents', helped, harmOf),
    ...(needsDurability ? [{ ...durability, code: postgresConditionDocs() }] : []),
    ...linesFor('cost', helped, costOf),
    ...limits.map((text) => ({ label: 'limits', text })),
  ].map((line) => ({ ...line, heading }));
}

export function mitigationBlocks(rows: readonly ScorecardRow[]): readonly LabelledLines[] {
  const lines = [...Map.groupBy(triedIn(rows), ({ mitigation }) => mitigation.name)].flatMap(([, tried]) =>
    mitigationLines(tried, rows),
  );
  if (lines.length === 0) return [];
  return [{ kind: 'lines', isLeading: true, title: 'Mitigations. Each addresses only the listed fault.', lines }];
}

/** Returns the commands that repeat the test of each mitigation that helped. */
export function mitigationCommands(rows: readonly ScorecardRow[]): readonly { labels: string[]; text: string }[] {
  return triedIn(rows)
    .filter(({ mitigation }) => hasHelped(mitigation))
    .flatMap(({ row, mitigation }) => [
      { labels: [row.strategy], text: `without ${mitigation.name}: ${mitigation.without.command}` },
      { labels: [row.strategy], text: `with ${mitigation.name}: ${mitigation.with.command}` },
    ]);
}
