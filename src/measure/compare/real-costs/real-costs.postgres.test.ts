// @module-tag long
import { describe, expect, it } from 'vitest';
import { runsPostgres, skipped } from '../../../backends/postgres/postgres.testing.js';
import { costsOfFile } from './real-costs.testing.js';

describe.runIf(runsPostgres)(`costs at a real PostgreSQL${skipped}`, { timeout: 120_000 }, () => {
  it('counts statements without the heartbeat, and finds advisory locks that stay', async () => {
    const { values, commands, leaks } = await costsOfFile('advisory-stays', 'postgres');
    expect(values).toMatchObject({ 'cost.roundTrips': [2, 2], 'cost.commands': [3, 3] });
    expect(commands.map(({ origin }) => origin?.line)).toEqual([10, 11, 14]);
    expect(leaks).toEqual([{ what: 'advisory locks', perThousandJobs: 1000, origin: null }]);
  });
});
