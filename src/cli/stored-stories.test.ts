import { it } from 'vitest';
import { commonMistakes, expectNoMistake, expectStoredFinding, lockNamed } from './stored-stories.testing.js';

it.each(commonMistakes)('%s fails its story', (name) => expectStoredFinding(name));
it('a correct lock is not blamed', () => expectNoMistake(lockNamed('correct/plain')));
