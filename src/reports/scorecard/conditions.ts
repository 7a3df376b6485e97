/** The conditions of scorecard results that would otherwise show only the best case. */
import type { ScorecardRow } from '../../scorecard/row.js';

const conditions: Readonly<Record<string, string>> = {
  setnx: 'the key has no expiry, so it stays set until its holder deletes it.',
  'failover-sentinel':
    'the downtime is the best case, because this client polls the sentinels ten times a second. Test your own client with --fault failover.',
  'single-fenced': 'the tokens start again if the server loses its data, even if its restart is delayed.',
  'redlock-fenced': 'a server that loses its data can make the tokens go backwards, even if its restart is delayed.',
  postgres:
    "a crashed holder's advisory lock is released only once PostgreSQL notices. If the holder's machine vanishes, that can take hours.",
  'postgres-lease':
    "the lease expires by the server's clock, so a clock that jumps or drifts allows two holders. Only the fencing tokens protect the data then.",
  etcd: 'the latency includes a new lease per acquire. ZooKeeper, in contrast, reuses its session.',
};

/** Returns a note for each measured built-in lock whose results have a condition. */
export function conditionNotes(rows: readonly ScorecardRow[]): readonly string[] {
  const measured = rows.filter(({ lockTest, missing }) => lockTest === undefined && missing === undefined);
  const designs = new Set(measured.map(({ strategy }) => strategy.split('@')[0]));
  return Object.entries(conditions)
    .filter(([design]) => designs.has(design))
    .map(([design, condition]) => `${design}: ${condition}`);
}
