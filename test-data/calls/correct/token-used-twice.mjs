// Right: the token is deleted first, and only the caller that has deleted it goes on.
import { randomBytes, scrypt } from 'node:crypto';
import { createServer } from 'node:http';
import { promisify } from 'node:util';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});

createServer(async (request, response) => {
  const token = request.url.slice(1);
  const { rows: [found] } = await pool.query('delete from tokens where token = $1 returning user_id', [token]);
  if (found === undefined) return response.writeHead(410).end();
  const hash = await promisify(scrypt)('new password', randomBytes(8), 16, { N: 1024 });
  await pool.query('update users set hash = $2 where id = $1', [found.user_id, hash.toString('hex')]);
  response.end('changed');
}).listen(3000);

export default {
  async setup({ ids }) {
    await pool.query('create table users (id integer primary key, hash text); create table tokens (token text primary key, user_id integer)');
    await pool.query("insert into users select unnest($1::int[]), 'old'", [ids]);
    await pool.query("insert into tokens select 't' || id, id from users");
  },
  calls: { reset: ({ id }) => fetch(`http://localhost:3000/t${id}`, { method: 'POST' }) },
};
