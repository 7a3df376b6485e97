import { LockbenchError } from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { hideSecrets, rememberPassword } from '../../base/passwords.js';

export const passwordHint =
  'Set the variable LOCKBENCH_REDIS_PASSWORD, and LOCKBENCH_REDIS_USERNAME if the server needs a user name. ' +
  'Or write them into a file, and use --redis-auth-file FILE.';

/** The ACL rule to suggest when Redis denies a command. For other commands, the suggested rule is `+<command>`. */
const rules: readonly (readonly [command: RegExp, rule: string])[] = [[/^(script|evalsha|eval)\b/, '+@scripting']];

export function accessError(
  endpoint: Pick<NodeEndpoint, 'host' | 'port' | 'username' | 'password'>,
  message: string,
): LockbenchError {
  const { host, port, username = 'default', password } = endpoint;
  rememberPassword(password);
  const safeMessage = hideSecrets(message);
  if (!/\bNOPERM\b/.test(message))
    return new LockbenchError(
      'UNREACHABLE',
      `the Redis server ${host}:${port} refuses this user name or password (${safeMessage})`,
      passwordHint,
    );
  const command = /'([^']+)' command/.exec(message)?.[1]?.toLowerCase().replace('|', ' ');
  if (command === undefined)
    return new LockbenchError(
      'NO_PERMISSION',
      `the Redis user ${username} lacks a permission on ${host}:${port}: ${safeMessage}`,
      `Run this Redis command to allow the keys of lockbench: ACL SETUSER ${username} ~lockbench:* &lockbench:*\n` +
        'If you use --key-prefix, write its value instead of lockbench:',
    );
  const rule = rules.find(([pattern]) => pattern.test(command))?.[1] ?? `+${command.replace(' ', '|')}`;
  return new LockbenchError(
    'NO_PERMISSION',
    `the Redis user ${username} is not allowed to run the command ${command.toUpperCase()} on ${host}:${port}`,
    `Run this Redis command to allow it: ACL SETUSER ${username} ${rule}`,
  );
}
