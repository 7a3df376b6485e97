/** Lists the client connections of a Redis server that lockbench has started. */
import type { AdminCommands } from '../../servers/admin-commands.js';
import { openAdmin } from './admin.js';

const adminName = 'lockbench-admin';

/** Returns the ids in a reply of CLIENT LIST, without lockbench's own connections, replication links and sentinels. */
export function clientIdsIn(list: string): readonly string[] {
  return list.split('\n').flatMap((line) => {
    const field = (name: string): string => new RegExp(`\\b${name}=(\\S*)`).exec(line)?.[1] ?? '';
    // One of lockbench's connections looks like this until it has sent its name.
    const isUnidentified = field('age') === '0' && ['NULL', 'ping'].includes(field('cmd'));
    const isServer = /[SM]/.test(field('flags')) || field('name').startsWith('sentinel-');
    return field('id') === '' || field('name') === adminName || isUnidentified || isServer ? [] : field('id');
  });
}

export const clientListing: Required<Pick<AdminCommands, 'openAdmin' | 'clientIds'>> = {
  async openAdmin(endpoint, limitMs) {
    const admin = await openAdmin(endpoint, limitMs);
    admin.call('CLIENT', 'SETNAME', adminName).catch(() => {});
    return admin;
  },
  async clientIds(admin) {
    const list = await admin.call('CLIENT', 'LIST');
    return typeof list === 'string' ? clientIdsIn(list) : [];
  },
};
