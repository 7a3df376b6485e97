import { describe, expect, it } from 'vitest';
import type { Diagram, Evidence, RunResult } from '../../contract/index.js';
import type { Refusal } from '../shared/evidence.js';
import { runPage } from './page.js';
import { refusalAnswer, refusalFindings, uniqueKeyAnswer } from './refusals.js';
import { control, failed, fault, passed, result, run, type RunChanges } from './testing.js';

const write: Refusal = {
  kind: 'resource',
  what: 'refused-write',
  key: 0,
  operation: { contender: 'A', grant: 4, atMs: 3000, item: 0, value: null, token: '33' },
  other: { contender: 'B', grant: 5, atMs: 2500, item: 0, value: 8, token: '34' },
  harm: null,
  diagram: null,
};
const read: Refusal = { ...write, what: 'refused-read' };

/** The lease of B has ended before A writes. */
function diagramWith(leaseOfAMs: number | null): Diagram {
  const holders = [2600, leaseOfAMs].map((validUntilMs, contender) => ({
    contender,
    fromMs: 0,
    untilMs: 4000,
    validUntilMs,
  }));
  return { contenders: ['B', 'A'], servers: [], moments: [], holders, leftOut: 0, otherGrants: 0 };
}

function refusing(refusal: Refusal, changes: RunChanges = {}): RunResult {
  const evidence: Evidence[] = [{ kind: 'text', text: 'something else' }, refusal];
  return run('a', {
    refusedOperations: 1,
    faults: [fault({ effective: false }), fault()],
    ...changes,
    verdicts: [passed('accounting'), { ...passed('fencing-order'), evidence }, ...(changes.verdicts ?? [])],
  });
}
const damaged = { verdicts: [failed('lost-updates', 1)] };

describe('the answer about fencing tokens', () => {
  it.each<[string, string, Refusal]>([
    ['write', 'Client', write],
    ['read', 'Client', read],
    ['write', 'Its lease had expired, and client', { ...write, diagram: diagramWith(3000) }],
    ['write', 'Client', { ...write, diagram: diagramWith(3001) }],
    ['write', 'Client', { ...write, diagram: diagramWith(null) }],
  ])('names the refused %s, and the end of the lease only if the records show it (case %#)', (word, lease, refusal) => {
    expect(refusalAnswer(refusing(refusal))).toEqual([
      `a: the storage rejected a stale ${word}, so the data was protected. Client A held the lock with fencing token 33. ${lease} B had already acquired the lock with token 34.`,
    ]);
  });

  it.each<[string, RunResult]>([
    ['nothing was refused', run('a', { faults: [fault()] })],
    ['the data was damaged', refusing(write, damaged)],
    ['no fault had an effect', refusing(write, { faults: [fault({ effective: false })] })],
  ])('is absent if %s', (_, given) => expect(refusalAnswer(given)).toEqual([]));
});

describe('the finding about fencing tokens', () => {
  it('shows the diagram of the refusal, and none of the sentences', () => {
    const diagram = diagramWith(2000);
    expect(refusalFindings([run('b'), refusing({ ...read, diagram })])).toEqual([
      {
        level: 'protected',
        labels: ['a'],
        text: 'the storage rejected 1 stale read, because its fencing token was too old',
        evidence: [
          { diagram, caption: 'the storage rejects this, because token 33 is older than token 34', isGood: true },
        ],
      },
    ]);
  });

  it('is only a note if the data was damaged', () => {
    expect(refusalFindings([refusing(write, { ...damaged, refusedOperations: 1200 })])).toEqual([
      {
        level: 'note',
        labels: ['a'],
        text: 'the storage rejected 1,200 stale reads and writes, because their fencing tokens were too old',
        evidence: [],
      },
    ]);
  });

  it('leads the findings of the report, and counts as told by the answer', () => {
    const block = runPage(result([refusing(write)])).blocks.find((one) => one.kind === 'findings');
    expect(block?.findings[0]).toMatchObject({ level: 'protected', isInAnswer: true });
  });
});

describe('the answer about a unique key', () => {
  const harm = { words: 'orders paid twice', count: 0, costOnly: false };
  const unique = { fencing: 'unique', harm, refusedOperations: 1200 } as const;
  const refused = (writes: string): string =>
    `0 orders paid twice, because the storage's unique key rejected ${writes.replace(' ', ' duplicate ')}.`;

  it.each<[RunChanges, ...string[]]>([
    [{}, `a: ${refused('1,200 writes')}`],
    [{ refusedOperations: 1 }, `a: ${refused('1 write')}`],
    [{ refusedOperations: 0 }],
    [{ fencing: 'writes' }],
    [{ harm: null }],
    [{ harm: { ...harm, count: 1 } }],
  ])('needs refused writes and no harm: %j', (changes, ...texts) => {
    expect(uniqueKeyAnswer(run('a', { ...unique, ...changes }))).toEqual(texts);
  });

  it('adds that overlaps without a lock did no harm', () => {
    const verdicts = [{ ...failed('mutual-exclusion', 3), isHarmless: true } as const];
    expect(uniqueKeyAnswer({ ...control(3), ...unique, verdicts })).toEqual([
      `none: ${refused('1,200 writes')}`,
      'With no lock (none), jobs overlapped, as expected. This did no harm.',
    ]);
  });
});
