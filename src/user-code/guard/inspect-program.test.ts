import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { newTempFolder } from '../../base/temp-folder.js';
import { inspectProgram } from './inspect-program.js';

const cwd = newTempFolder('lockbench-test-');
afterAll(() => rmSync(cwd, { recursive: true }));

const ours = '127.0.0.1:7000';
const socket = 'the default socket of PostgreSQL';
const env = { PATH: cwd, NODE_OPTIONS: 'guard', DATABASE_URL: `postgres://me@${ours}/app` };
const files = {
  '.env': '\ufeff# local\r\nexport DATABASE_URL="postgres://me:secret@dev/app"\r\n',
  '.env.example': 'DIRECT_URL=postgres://example/app',
  'dev.env': 'DATABASE_URL=postgres://dev:6000/app',
  'other.sql': 'select 1;\n\\connect app me dev 6000\n',
  'migrate.sh': '#!/bin/sh\nset -e\nif true; then\n  . ./dev.env\nfi\ndbmate up',
  'pass-on.sh': '#!/bin/sh\nflyway "$@"',
  knex: '#!/usr/bin/env node\n',
};
for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text, { mode: 0o755 });

function inspect(command: string): { others: string[]; named: string[] } {
  const all = inspectProgram(['/bin/sh', '-c', command], { env, cwd, shims: '/shims', preload: 'guard' });
  const addresses = all.flatMap((one) => one.addresses.map(({ address }) => address));
  return {
    others: [...new Set(addresses)].filter((one) => one !== ours),
    named: all.flatMap(({ program, isComplete }) => (isComplete ? [] : program)),
  };
}

it.each([
  'psql "$DATABASE_URL" -v ON_ERROR_STOP=1 -qf schema.sql > /dev/null 2>&1',
  "psql -d ${DIRECT_URL:-$DATABASE_URL} -c 'select 1;\n drop table a' # psql -h dev",
  'psql -hlocalhost --port=7000 app <<SQL\ndrop table a;\nSQL',
  'PGHOST=127.0.0.1 PGPORT=7000 psql -c "select 1 where port = 5"',
  'psql --version && git rev-parse HEAD | cut -c1-7',
  'pg_restore dump | psql $DATABASE_URL',
  'redis-cli -p 7000 flushall',
  'OTHER_URL=postgres://dev/app find migrations -name "*.sql" | xargs cat',
  'DIRECT_URL=postgres://dev/app knex migrate:latest',
])('lets this run without a word: %s', (command) => {
  expect(inspect(command)).toEqual({ others: [], named: [] });
});

it.each([
  ['psql app', socket],
  ["cat <<END-NOTE\nDon't.\nEND-NOTE\nseed redis://dev\necho 'done'", 'dev:6379'],
  ["echo $'it\\'s'; seed redis://dev && echo $'it\\'s'", 'dev:6379'],
  ['for url in redis://dev; do seed $url; done', 'dev:6379'],
  ['python3 <<X\nconnect("redis://dev")\nX', 'dev:6379'],
  ['find . -exec psql -h dev -f {} +', 'dev:5432'],
  ['dropdb -U me app', socket],
  ['/usr/bin/psql -qh dev app', 'dev:5432'],
  ['psql "host=dev port = 6000"', 'dev:6000'],
  ['psql "$DATABASE_URL?port=6000"', '127.0.0.1:6000'],
  [`psql postgres://${ours},dev:6000/app`, 'dev:6000'],
  ['PGHOSTADDR=10.0.0.1 psql $DATABASE_URL', '10.0.0.1:7000'],
  ['psql service=shop', 'the service shop'],
  ['psql $DATABASE_URL -f other.sql', 'dev:6000'],
  ['echo "$(psql -h dev)"', 'dev:5432'],
  ['export $(cat dev.env | xargs); psql $DATABASE_URL', 'dev:6000'],
  ['redis-cli flushall', '127.0.0.1:6379'],
  ['docker compose exec db psql -U me', socket],
  ['./migrate.sh', 'dev:6000'],
  ['sh -e pass-on.sh -url=jdbc:postgresql://dev:6000/app', 'dev:6000'],
  ['dbmate --env-file=dev.env up', 'dev:6000'],
  ['unset DATABASE_URL; dbmate up', 'dev:5432'],
  ['DB_HOST=localhost python3 migrate.py', '127.0.0.1:5432'],
  ['env CACHE=redis://:secret@dev goose up', 'dev:6379'],
  ['goose "user=me host=dev" up', 'dev:5432'],
])('finds the other server in: %s', (command, address) => {
  expect(inspect(command).others).toEqual([address]);
});

it.each([
  ['cd . && dbmate up', 'dbmate'],
  ['NODE_OPTIONS= /opt/node migrate.js', 'node'],
])('names the program that it cannot check in: %s', (command, program) => {
  expect(inspect(command)).toEqual({ others: [], named: [program] });
});
