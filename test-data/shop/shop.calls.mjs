import { setTimeout as sleep } from 'node:timers/promises';
import { db, pay } from './app.mjs';

export default {
  setup: ({ ids }) => db.query('insert into accounts (id) select unnest($1::int[])', [ids]).then(() => {}),
  calls: {
    pay: ({ id, effect }) => pay(id, () => sleep(200).then(() => effect('charge'))),
  },
};
