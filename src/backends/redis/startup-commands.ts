/** The rules for Redis commands that the startup and shutdown code of the user's app sends to the user's own server. */
import type { Command } from '../shared/conversation.js';

const anyOf = (...lists: string[]): RegExp => new RegExp(`^(${lists.join(' ').replaceAll(' ', '|')})$`, 'i');

const harmless = anyOf(
  'AUTH HELLO SELECT PING ECHO QUIT RESET READONLY READWRITE ASKING [PS]?(UN)?SUBSCRIBE MULTI EXEC DISCARD (UN)?WATCH',
  'INFO TIME ROLE COMMAND DBSIZE WAIT(AOF)? PUBSUB OBJECT KEYS [HSZ]?SCAN EXISTS TYPE H?P?(TTL|EXPIRETIME) DUMP \\w+_RO',
  'M?GET GET(RANGE|BIT) H?STRLEN BIT(COUNT|POS) PFCOUNT H(M?GET|GETALL|EXISTS|KEYS|VALS|LEN) L(INDEX|LEN|POS|RANGE)',
  '[SZ](CARD|RANDMEMBER|DIFF|INTER|UNION) SM?ISMEMBER SMEMBERS Z(LEX)?COUNT ZM?SCORE Z(REV)?(RANK|RANGE(BYSCORE|BYLEX)?)',
  'X(INFO|LEN|PENDING|READ|(REV)?RANGE) JSON\\.M?GET',
  'GEO(POS|DIST|HASH|SEARCH) DIGEST LCS RANDOMKEY HRANDFIELD [SZ]INTERCARD LASTSAVE',
);

const harmlessWithSubcommand = anyOf(
  'CLIENT:(SETNAME|SETINFO|GETNAME|ID|INFO|LIST|TRACKING|CACHING|CAPA|MAINT_NOTIFICATIONS|NO-EVICT|NO-TOUCH)',
  'CLUSTER:(INFO|SLOTS|SHARDS|NODES|KEYSLOT|MYID) SENTINEL:(GET-MASTER-ADDR-BY-NAME|MASTERS?|SENTINELS|REPLICAS|SLAVES)',
  'CONFIG:GET ACL:WHOAMI MODULE:LIST MEMORY:USAGE SCRIPT:(LOAD|EXISTS) FUNCTION:(LOAD|LIST)',
);

const writesOneKey = anyOf(
  'SET(NX)? P?SETEX GET(SET|DEL|EX) DEL(EX|IFEQ) APPEND H?(IN|DE)CR(BY(FLOAT)?)? H?P?EXPIRE(AT)? PERSIST S?PUBLISH',
  'HM?SET(NX)? [HX]DEL [LR](PUSHX?|POP) L(SET|INSERT) [LX]TRIM [SXZ]ADD [LSZ]REM ZINCRBY ZPOP(MIN|MAX) ZREMRANGEBY\\w+',
);

/** Returns the keys that a command can change. None if they are unknown. */
function changedKeys([name, ...args]: Command): readonly string[] {
  if (/^(EVAL(SHA)?|FCALL)$/i.test(name)) return args.slice(2, 2 + Number(args[1]));
  if (/^(DEL|UNLINK|RENAME(NX)?)$/i.test(name)) return args;
  if (/^MSET(NX)?$/i.test(name)) return args.filter((_, at) => at % 2 === 0);
  return writesOneKey.test(name) ? args.slice(0, 1) : [];
}

/** Returns why a command must not be sent, as the end of a sentence about it. Null if it is harmless. */
export function whyHarmful(command: Command, isOfRun: (key: string) => boolean): string | null {
  const [name = '', first = '', second = ''] = command;
  // `FUNCTION LOAD REPLACE` overwrites a library that other clients call.
  if (harmless.test(name) || (harmlessWithSubcommand.test(`${name}:${first}`) && !/^REPLACE$/i.test(second)))
    return null;
  const keys = changedKeys(command);
  return keys.length > 0 && keys.every(isOfRun) ? null : 'could change data that does not belong to this run';
}

const wipingScript = [/\bcall\s*\(\s*["'](keys|scan)["']/i, /\bcall\s*\(\s*["'](del|unlink)["']/i];

/** Finds the commands that clear other people's data. A lock may hash its names, so an unknown key alone proves nothing. */
export class ClearingCommands {
  /** The replies since the code has first listed keys. Null until then. */
  #listed: string | null = null;

  constructor(private readonly isOfRun: (key: string) => boolean) {}

  received(bytes: string): void {
    if (this.#listed !== null) this.#listed += bytes;
  }

  /** Returns why a command must not be sent, as the end of a sentence about it. Null if it may be sent. */
  whyRefused(command: Command): string | null {
    const [name = '', script = ''] = command;
    if (/^(KEYS|SCAN)$/i.test(name)) this.#listed ??= '';
    if (/^FLUSH(DB|ALL)$/i.test(name)) return 'would delete all keys';
    if (/^EVAL$/i.test(name) && wipingScript.every((part) => part.test(script)) && !command.some(this.isOfRun))
      return 'would search for keys and delete them';
    const isListed = (key: string): boolean => this.#listed?.includes(`$${key.length}\r\n${key}\r\n`) === true;
    const isOthers = changedKeys(command).some((key) => isListed(key) && !this.isOfRun(key));
    return isOthers ? 'would delete or change a key that KEYS or SCAN has found, and that is not of this run' : null;
  }
}
