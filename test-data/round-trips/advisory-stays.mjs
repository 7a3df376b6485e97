// Takes a second advisory lock that it never releases. Its heartbeat is no cost of a job.
import pg from 'pg';

export default async ({ urls }) => {
  const [client, monitor] = [new pg.Client(urls[0]), new pg.Client(urls[0])];
  await Promise.all([client.connect(), monitor.connect()]);
  setInterval(() => void monitor.query('SELECT now()'), 25);
  return {
    async acquire(key) {
      await client.query('SELECT pg_advisory_lock_shared(2, hashtext($1))', [key]);
      const { rows } = await client.query('SELECT pg_try_advisory_lock(1, hashtext($1)) AS ok', [key]);
      return rows[0].ok && { key };
    },
    release: ({ key }) => client.query('SELECT pg_advisory_unlock(1, hashtext($1))', [key]),
  };
};
