/**
 * Sends the first commands on a new connection: AUTH, PING, ROLE and SCRIPT LOAD. lockbench sends these commands
 * itself, because the error messages would otherwise depend on the client library.
 */
import { LockbenchError, type Command, type Reply, type ScriptDecl } from '../../../contract/index.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';
import { accessError } from '../server-errors.js';
import type { ReplyHandler, RawConnection } from './raw-connection.js';

interface HandshakeEvents {
  ready(): void;
  /** Called after a temporary failure, for example if the server is still loading its data. The client tries again. */
  failed(reason: string): void;
  /** Called after a permanent failure, such as a wrong password. The client does not try again. */
  refused(error: LockbenchError): void;
}

const credentialErrors = /^(NOAUTH|WRONGPASS|NOPERM)\b|^ERR (AUTH|invalid password)/;
/** Matches the errors of a server that lacks a command or forbids it. */
const unavailable =
  /^NOPERM\b|^(?!.*user_script).*(unknown (sub)?command|unsupported|not (allowed|available|supported))/i;

export interface HandshakeSettings {
  readonly at: Pick<RoleAddress, 'mustBeMaster'>;
  readonly scripts: readonly ScriptDecl[];
}

/** One of the commands that set up a new Redis connection, such as AUTH or SCRIPT LOAD. */
interface Step {
  readonly command: Command;
  /**
   * Checks the reply. Returns null on success, a string if a retry may help, or an error if the failure is permanent.
   */
  problemIn?(reply: Reply): string | LockbenchError | null;
  /** Fallback to send if the server lacks or forbids the command. Null means that the command can be skipped. */
  readonly instead?: Step | null;
}

export function performHandshake(
  connection: RawConnection,
  endpoint: NodeEndpoint,
  { at, scripts }: HandshakeSettings,
  events: HandshakeEvents,
): void {
  const select: Step[] =
    endpoint.database === undefined ? [] : [{ command: { name: 'SELECT', args: [endpoint.database] } }];
  const steps = [
    ...loginSteps(endpoint),
    ...select,
    ping,
    ...(at.mustBeMaster ? [role] : []),
    ...scripts.map(loadStep),
  ];
  let unanswered = steps.length;
  let over = false;

  const answered = (problem: string | LockbenchError | null): void => {
    unanswered -= 1;
    if (over || (problem === null && unanswered > 0)) return;
    over = true;
    if (problem === null) events.ready();
    else if (typeof problem === 'string') events.failed(problem);
    else events.refused(problem);
  };
  const handlerFor = (step: Step, firstError?: LockbenchError): ReplyHandler => ({
    reply: (reply) => answered(step.problemIn?.(reply) ?? null),
    refuse: (message) => {
      const { command, instead } = step;
      if (over) return;
      if (instead !== undefined && unavailable.test(message)) {
        if (instead === null) return answered(null);
        connection.push(instead.command, handlerFor(instead, firstError ?? commandError(endpoint, command, message)));
        return connection.flush();
      }
      if (firstError !== undefined && unavailable.test(message)) answered(firstError);
      else if (credentialErrors.test(message)) answered(accessError(endpoint, message));
      else if (command.script !== undefined && message.startsWith('ERR '))
        answered(rejectedScript(command.script, message));
      else answered(message);
    },
  });
  for (const step of steps) connection.push(step.command, handlerFor(step));
}

function loginSteps({ username, password }: NodeEndpoint): readonly Step[] {
  if (password === undefined) return [];
  return [{ command: { name: 'AUTH', args: username ? [username, password] : [password] } }];
}

const ping: Step = { command: { name: 'PING', args: [] }, instead: null };

const notPrimary = 'this server is not the primary';
const role: Step = {
  command: { name: 'ROLE', args: [] },
  problemIn: (reply) => (Array.isArray(reply) && reply[0] === 'master' ? null : notPrimary),
  instead: {
    command: { name: 'HELLO', args: [2] },
    problemIn: (reply) => (Array.isArray(reply) && reply[reply.indexOf('role') + 1] === 'master' ? null : notPrimary),
  },
};

/**
 * Returns the handshake step that preloads a Lua script. If SCRIPT LOAD is unavailable, the step only checks that EVAL
 * works. The script is then sent on first use.
 */
function loadStep(decl: ScriptDecl): Step {
  return {
    command: { name: 'SCRIPT', args: ['LOAD', decl.lua], script: decl },
    problemIn: (reply) => (reply === decl.sha ? null : wrongHash(decl)),
    instead: { command: { name: 'EVAL', args: ['return 0', 0] } },
  };
}

function commandError(endpoint: NodeEndpoint, { name }: Command, message: string): LockbenchError {
  if (credentialErrors.test(message)) return accessError(endpoint, message);
  return new LockbenchError(
    'NO_PERMISSION',
    `the Redis server ${endpoint.host}:${endpoint.port} does not offer the command ${name}, which this lock needs`,
    'Use another server, or another lock in --strategy.',
  );
}

function rejectedScript(decl: ScriptDecl, message: string): LockbenchError {
  return new LockbenchError('BAD_PLUGIN', `Redis rejects the Lua script ${JSON.stringify(decl.name)}: ${message}`);
}

function wrongHash(decl: ScriptDecl): LockbenchError {
  return new LockbenchError(
    'BAD_PLUGIN',
    `the Lua script ${JSON.stringify(decl.name)} has a wrong hash. Its field "sha" must be the SHA-1 hash of its field "lua"`,
  );
}

/** The address that a client connects to. It is either fixed, or follows the current primary through Redis Sentinel. */
export interface RoleAddress {
  readonly name: string;
  /** Returns the current address, or null if no sentinel has reported one yet. */
  now(): NodeEndpoint | null;
  /** Returns the position of the current primary in the list of servers. Missing if the address is fixed. */
  serverIndex?(): number | null;
  /**
   * If true, a new connection checks that the server is really the primary, because the address from a sentinel may be
   * outdated.
   */
  readonly mustBeMaster: boolean;
  onMove(listener: () => void): () => void;
}

export function fixedAddress(endpoint: NodeEndpoint): RoleAddress {
  return {
    name: `${endpoint.host}:${endpoint.port}`,
    now: () => endpoint,
    mustBeMaster: false,
    onMove: () => () => {},
  };
}
