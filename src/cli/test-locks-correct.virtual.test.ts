import { it } from 'vitest';
import { lockFiles } from './locks.testing.js';
import { expectNoMistake } from './stored-stories.testing.js';

// Some broken locks need a failover, a cluster or `--fault`. Without it, they must not be blamed either.
const locks = [...lockFiles('correct'), ...lockFiles('broken')].filter(({ expected }) => expected === null);

it.each(locks.map((lock) => [lock.name, lock] as const))('%s is not blamed', (_, lock) => expectNoMistake(lock));
