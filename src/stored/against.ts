/** Reads the result of `compare --against` for a lock. */
import { againstFile, type AgainstDocument, type Version } from '../measure/compare/against-document.js';
import { currentMetric } from './comparison.js';
import { readVersion1 } from './file.js';
import type { Lacking } from './lacking.js';
import { currentCosts, currentFinding } from './lock-test.js';

export function readAgainst(folder: string): AgainstDocument {
  return { ...currentAgainst(readVersion1<AgainstDocument>(folder, againstFile)), folder };
}

export function currentAgainst(stored: Lacking<AgainstDocument, 'isIdentical' | 'testedOn'>): AgainstDocument {
  const { isIdentical = false, testedOn = null, exact } = stored;
  return {
    ...stored,
    isIdentical,
    testedOn,
    exact: {
      ...exact,
      baseline: exact.baseline && currentVersion(exact.baseline),
      candidate: currentVersion(exact.candidate),
      newMistakes: exact.newMistakes.map(currentFinding),
      oldMistakes: exact.oldMistakes.map(currentFinding),
      newNotes: exact.newNotes.map(currentFinding),
    },
    realTime: stored.realTime.map((part) => ({ ...part, metrics: part.metrics.map(currentMetric) })),
  };
}

function currentVersion(version: Version): Version {
  return { ...version, costs: version.costs && currentCosts(version.costs) };
}
