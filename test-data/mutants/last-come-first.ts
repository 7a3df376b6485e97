/**
 * A deliberately broken version of the lock strategy `single-fair`, for tests. It gives the lock to the client that has
 * waited for the shortest time, instead of the longest.
 */
import type { LockStrategy, ScriptDecl } from '../../src/contract/index.js';
import { script } from '../../strategies/shared/scripts.js';
import { intercepted } from './intercept.testing.js';
import type { SingleOptions } from '../../strategies/shared/single-session.js';
import singleFair from '../../strategies/single-fair.js';

function reversed({ name, lua, keys }: ScriptDecl): ScriptDecl {
  return script(name, lua.replace('ZPOPMIN', 'ZPOPMAX'), keys);
}

const scripts = new Map(singleFair.scripts.map((decl) => [decl, reversed(decl)]));

export default {
  ...singleFair,
  name: 'last-come-first',
  scripts: [...scripts.values()],
  open: ([node], env, options) => {
    const changed = intercepted([node], (_, command, send, done) => {
      const other = command.script === undefined ? undefined : scripts.get(command.script);
      if (other === undefined || command.name !== 'EVALSHA') send(command, done);
      else send({ ...command, args: [other.sha, ...command.args.slice(1)], script: other }, done);
    });
    return singleFair.open([changed[0]], env, options);
  },
} satisfies LockStrategy<'redis', SingleOptions>;
