/** The allow-list for Redis commands that the user's code sends to the user's own server while it loads. */
import type { Command } from '../shared/conversation.js';

const anyOf = (...lists: string[]): RegExp => new RegExp(`^(${lists.join(' ').replaceAll(' ', '|')})$`, 'i');

const harmless = anyOf(
  'AUTH HELLO SELECT PING ECHO QUIT RESET READONLY READWRITE ASKING [PS]?(UN)?SUBSCRIBE MULTI EXEC DISCARD (UN)?WATCH',
  'INFO TIME ROLE COMMAND DBSIZE WAIT(AOF)? PUBSUB OBJECT KEYS [HSZ]?SCAN EXISTS TYPE H?P?(TTL|EXPIRETIME) DUMP \\w+_RO',
  'M?GET GET(RANGE|BIT) H?STRLEN BIT(COUNT|POS) PFCOUNT H(M?GET|GETALL|EXISTS|KEYS|VALS|LEN) L(INDEX|LEN|POS|RANGE)',
  '[SZ](CARD|RANDMEMBER|DIFF|INTER|UNION) SM?ISMEMBER SMEMBERS Z(LEX)?COUNT ZM?SCORE Z(REV)?(RANK|RANGE(BYSCORE|BYLEX)?)',
  'X(INFO|LEN|PENDING|READ|(REV)?RANGE) JSON\\.M?GET',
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
