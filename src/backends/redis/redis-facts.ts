import type { Reply } from '../../contract/index.js';
import type { Admin } from '../../servers/admin-commands.js';
import { callIfAllowed } from './admin.js';

/** Redis settings that the report shows, because they affect performance or durability. */
export const settingNames = ['save', 'appendonly', 'appendfsync', 'maxmemory-policy', 'io-threads'] as const;

export function parseInfo(reply: Reply): ReadonlyMap<string, string> {
  const fields = new Map<string, string>();
  for (const line of String(reply).split('\r\n')) {
    const colon = line.indexOf(':');
    if (colon > 0 && !line.startsWith('#')) fields.set(line.slice(0, colon), line.slice(colon + 1));
  }
  return fields;
}

/** Returns the fields of a section of the command INFO. Empty if the server refuses the command. */
export async function infoOf(admin: Admin, section: string): Promise<ReadonlyMap<string, string>> {
  return parseInfo((await callIfAllowed(admin, 'INFO', section)) ?? '');
}

/** Converts a Redis reply of the form [name, value, name, value, ...] to a map. */
export function fieldsOf(reply: Reply | undefined): ReadonlyMap<string, string> {
  const words = Array.isArray(reply) ? (reply as readonly Reply[]).map(String) : [];
  return new Map(words.flatMap((word, i) => (i % 2 === 0 ? [[word, words[i + 1] ?? ''] as const] : [])));
}

/** Returns the server details from `HELLO 2` (2 means RESP2). Unlike INFO and ROLE, HELLO needs no ACL permission. */
async function helloOf(admin: Admin): Promise<ReadonlyMap<string, string>> {
  return fieldsOf(await callIfAllowed(admin, 'HELLO', 2));
}

/** Returns the fields of `INFO server`. If the version or the mode is missing, falls back to the command HELLO. */
export async function serverInfoOf(admin: Admin): Promise<ReadonlyMap<string, string>> {
  const info = new Map(await infoOf(admin, 'server'));
  if (info.has('redis_version') && modeIn(info) !== 'unknown') return info;
  const hello = await helloOf(admin);
  const [version, mode] = [hello.get('version'), hello.get('mode')];
  if (version !== undefined && !info.has('redis_version'))
    info.set(hello.get('server') === 'valkey' ? 'valkey_version' : 'redis_version', version);
  if (mode !== undefined) info.set('redis_mode', mode);
  return info;
}

export interface ReportedRole {
  /** "master", "slave" or "sentinel". Null if the server does not report it. */
  readonly role: string | null;
  /** Whether a replica is connected to its primary. Null if the server does not report it. */
  readonly isLinked: boolean | null;
}

/** Returns the replication role of a Redis server. Tries the commands ROLE, INFO and HELLO, until one is allowed. */
export async function reportedRoleOf(admin: Admin): Promise<ReportedRole> {
  const reply = await callIfAllowed(admin, 'ROLE');
  if (reply !== undefined) return { role: roleIn(reply), isLinked: linkedIn(reply) };
  const info = await infoOf(admin, 'replication');
  const link = info.get('master_link_status');
  const hello = info.has('role') ? null : await helloOf(admin);
  const role = hello?.get('mode') === 'sentinel' ? 'sentinel' : ((hello ?? info).get('role') ?? null);
  return { role: role === 'replica' ? 'slave' : role, isLinked: link === undefined ? null : link === 'up' };
}

/** Returns "Redis 7.0.15" or "Valkey 8.1.0", for example. Valkey also reports a Redis version, which is ignored. */
export function versionIn(info: ReadonlyMap<string, string>): string {
  const valkey = info.get('valkey_version');
  return valkey === undefined ? `Redis ${info.get('redis_version') ?? 'of unknown version'}` : `Valkey ${valkey}`;
}

export function modeIn(info: ReadonlyMap<string, string>): string {
  return info.get('redis_mode') ?? info.get('server_mode') ?? 'unknown';
}

/**
 * Returns the CPU time in ms that the server has used since its start. Returns NaN if the server does not report it.
 */
export function cpuMsIn(info: ReadonlyMap<string, string>): number {
  return 1000 * (Number(info.get('used_cpu_sys') ?? NaN) + Number(info.get('used_cpu_user') ?? NaN));
}

export function settingIn(reply: Reply): string {
  return Array.isArray(reply) && reply.length >= 2 ? String(reply[1]) : 'unknown';
}

/** Reads the reply to the command ROLE. Returns "master", "slave" or "sentinel". */
export function roleIn(reply: Reply): string {
  return Array.isArray(reply) ? String(reply[0]) : String(reply);
}

export function linkedIn(reply: Reply): boolean {
  return Array.isArray(reply) && reply[0] === 'slave' && reply[3] === 'connected';
}
