/** Finds the server error that a lock may have swallowed. */
import { shownError } from '../../base/outside-data.js';
import type { Request } from './history.js';
import { supplied } from './test-case.js';

/** Clients handle these replies themselves: an unknown script, a redirection, or an optional part of the handshake. */
const routine =
  /^-(NOSCRIPT|MOVED|ASK|NOPROTO) |unknown (sub)?command.{0,40}['`](hello|setinfo|maint_notifications)\b/i;
/** Clients also ignore it if an ACL denies such a part. Redis 6 names only `client`, without the subcommand. */
const deniedHandshake = /^-NOPERM .* to run the '(info|client(\|(setinfo|maint_notifications))?)' command/i;

export const isUnexpectedError = (reply: string): boolean =>
  reply.startsWith('-') && !routine.test(reply) && !deniedHandshake.test(reply);

/**
 * Returns the last error reply that is not routine, without its values. Null if there is none. An error of the handshake
 * counts if no request was refused, or if it explains their NOAUTH.
 */
export function lastErrorReply(requests: readonly Pick<Request, 'answers'>[], handshakeError?: string): string | null {
  const last = requests.flatMap(({ answers }) => answers).findLast(isUnexpectedError);
  const reply = last === undefined || last.startsWith('-NOAUTH') ? (handshakeError ?? last) : last;
  return reply === undefined ? null : shownError(reply.slice(1), supplied);
}
