/**
 * Keeps a PostgreSQL server from reaching others. Foreign tables, dblink and subscriptions connect with libpq, which takes
 * its defaults from the server's environment. With an invalid default, it fails before it opens a socket.
 */
import { LockbenchError } from '../../contract/index.js';

/** The invalid value. libpq repeats it in its error. */
const marker = 'lockbench-allows-no-foreign-server';

export const isolatedProcess = { PGSERVICE: marker, PGSERVICEFILE: `/dev/null/${marker}` };
/** The start script of the official image needs libpq. It clears this variable for itself, but not PGSERVICE. */
export const isolatedContainer = { PGHOSTADDR: marker };

/** Returns the error for the user if the text of a server's error is about a foreign server. Otherwise returns null. */
export function foreignServerError(text: string): LockbenchError | null {
  if (!text.includes(marker)) return null;
  const [, name] = /connect to server "([^"]*)"/.exec(text) ?? [];
  return new LockbenchError(
    'OTHER_SERVER',
    `a statement of the app needs ${name === undefined ? 'another server' : `the foreign server ${name}`}, which lockbench has not started. Nothing was sent there`,
    'For the test, replace the foreign table, dblink or subscription by a plain table.',
  );
}
