/** Answers "Do I need a distributed lock at all?" with the four application tests in docs/stock. */
import { fileURLToPath } from 'node:url';
import type { Scenario } from '../../src/cli/make-plan.js';

const designs = ['redis-lock', 'row-lock', 'version-column', 'conditional'];

export default {
  name: 'lock-or-database',
  help: 'four ways to update a row in PostgreSQL: a Redis lock, a row lock, a version column and a conditional update',
  options: {
    strategy: designs.map((name) => fileURLToPath(new URL(`../../docs/stock/${name}.calls.js`, import.meta.url))),
    keys: '1',
    think: '0',
    latency: '1ms',
  },
} satisfies Scenario;
