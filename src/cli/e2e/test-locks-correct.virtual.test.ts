import { eachCase, firstOfEach } from '../../base/cases.testing.js';
import { lockFiles } from './locks.testing.js';
import { expectNoBug } from './stored-test-cases.testing.js';

// Some broken locks need a failover, a cluster or `--fault`. Without it, they must not be blamed either.
const locks = [...lockFiles('correct'), ...lockFiles('broken')].filter(({ expected }) => expected === null);

const cases = firstOfEach(
  locks.map((lock) => [lock.name, lock] as const),
  ([, { options }]) => options.nodes === undefined,
);

eachCase(cases, '%s is not blamed', (_, lock) => expectNoBug(lock));
