import { afterAll, describe, expect, it } from 'vitest';
import { skipped } from '../../backends/postgres/postgres.testing.js';
import type { Result } from '../../contract/index.js';
import { bench, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

// The stall ends between the next holder's read and its write, so the tokens of the two writes still increase.
const command =
  '--strategy postgres-lease --fault pause-before-write@500ms+1700ms --workload inventory --ttl 2s --hold 800ms --workers 2 --contenders 1 --retry uniform:1ms-20ms --duration 6s --json';

describe.skipIf(skipped !== '')('a read-modify-write update by a stalled holder', () => {
  it.each([
    ['writes', 'fail', 5],
    ['reads+writes', 'pass', 0],
  ])('with --fencing %s: lost-updates is %s', async (fencing, verdict, exitCode) => {
    const { code, out, err } = await bench([...command.split(' '), '--fencing', fencing]).ended;
    expect(code, err).toBe(exitCode);
    const [run] = (JSON.parse(out) as Result).runs;
    expect(run.faults).toMatchObject([{ effective: true }]);
    expect(run.verdicts.find(({ check }) => check === 'lost-updates')).toMatchObject({ verdict });
  });
});
