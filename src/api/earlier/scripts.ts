/**
 * Lua scripts in the legacy format, kept for backward compatibility. In this format, each script also has a JavaScript
 * implementation, called `model`. lockbench no longer calls `model`.
 */
import type { ScriptDecl } from '../../contract/index.js';
import {
  raiseFence as currentRaiseFence,
  takeWithFence as currentTakeWithFence,
} from '../../../strategies/shared/fences.js';
import {
  compareAndDelete as currentCompareAndDelete,
  compareAndExpire as currentCompareAndExpire,
  script as currentScript,
} from '../../../strategies/shared/scripts.js';

type Model = NonNullable<ScriptDecl['model']>;
export type ModelledScript = ScriptDecl & { readonly model: Model };

const withModel = (decl: ScriptDecl, model: Model): ModelledScript => ({ ...decl, model });

const noModel: Model = () => null;

/** Declares a Lua script. `keys` is the number of its arguments that are keys. Default: 1 */
export function script(name: string, lua: string, keys?: number): ModelledScript;
/** The older form, with a model that lockbench does not use. */
export function script(name: string, lua: string, model?: Model, keys?: number): ModelledScript;
export function script(name: string, lua: string, modelOrKeys: Model | number = noModel, keys = 1): ModelledScript {
  if (typeof modelOrKeys === 'number') return withModel(currentScript(name, lua, modelOrKeys), noModel);
  return withModel(currentScript(name, lua, keys), modelOrKeys);
}

export const compareAndDelete = withModel(currentCompareAndDelete, (db, [key = ''], [token]) =>
  db.get(key) === token && db.del(key) ? 1 : 0,
);

export const compareAndExpire = withModel(currentCompareAndExpire, (db, [key = ''], [token, ttlMs]) =>
  db.get(key) === token && db.pexpire(key, Number(ttlMs)) ? 1 : 0,
);

export const takeWithFence = withModel(currentTakeWithFence, (db, [key = '', counter = ''], [token = '', ttlMs]) =>
  db.setIfAbsent(key, token, Number(ttlMs)) ? db.incr(counter) : 0,
);

export const raiseFence = withModel(currentRaiseFence, (db, [key = '', counter = ''], [token, fence = '0']) => {
  if (db.get(key) !== token) return 0;
  if (Number(db.get(counter) ?? 0) < Number(fence)) db.set(counter, fence, null);
  return 1;
});
