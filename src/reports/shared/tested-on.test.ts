import { expect, it } from 'vitest';
import type { Environment } from '../../contract/index.js';
import { serverProgramsOf } from './tested-on.js';

it('names each server program once, and says which ran in containers', () => {
  const contained = { version: 'Redis 8.0.2', isInContainer: true };
  const environment = { servers: [contained, contained, { version: 'PostgreSQL 15' }] } as unknown as Environment;
  expect(serverProgramsOf(environment)).toEqual(['Redis 8.0.2 in containers', 'PostgreSQL 15']);
});
