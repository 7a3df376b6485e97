// Broken: a test of jobs alone, in which two processes lose an update.
import { accounts, racyAdd } from './db.mjs';
export default { setup: accounts, jobs: { interest: () => racyAdd(1) } };
