import { it } from 'vitest';
import { commonBugs, expectNoBug, expectStoredFinding, lockNamed } from './stored-test-cases.testing.js';

it.each(commonBugs)('%s fails its test case', (name) => expectStoredFinding(name));
it('a correct lock is not blamed', () => expectNoBug(lockNamed('correct/plain')));
