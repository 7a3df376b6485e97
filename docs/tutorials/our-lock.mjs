// The adapter. It exports the app's lock in the form that lockbench calls.
import { withLock } from './lock.mjs';

export default { withLock };
