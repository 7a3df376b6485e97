import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

function linkOf(fd: string): string | null {
  try {
    return readlinkSync(`/proc/self/fd/${fd}`);
  } catch {
    // The descriptor was closed in the meantime.
    return null;
  }
}

/** Returns whether this process itself listens on a Unix socket, as native add-ons do internally. False without `/proc`. */
export function isOwnSocket(address: string): boolean {
  if (!address.startsWith('/')) return false;
  try {
    const rows = readFileSync('/proc/net/unix', 'utf8').split('\n');
    const sockets = rows.filter((row) => row.endsWith(` ${address}`)).map((row) => `socket:[${row.split(/ +/)[6]}]`);
    return readdirSync('/proc/self/fd').some((fd) => sockets.includes(linkOf(fd) ?? ''));
  } catch {
    return false;
  }
}
