import type { OverlapCause, Story, Trouble } from '../../contract/index.js';

/** Advice for each mistake, if the trouble that caused it does not say more. */
const advice: Readonly<Record<NonNullable<Story['mistake']>, string>> = {
  overlap:
    'Release or replace a lock only if it still belongs to the same client. Let the server compare the tokens in the same command, and use a new token for each lock.',
  'granted-late': 'Read the clock again when the answer arrives, and give the lock back if too little time is left.',
  'late-write': 'No lock can prevent this. Let the storage check fencing tokens.',
  'fence-not-growing':
    'A counter starts again if it expires, or if its server loses its data. Take the tokens from a storage that loses nothing.',
  'renewal-stops':
    'Extend the lease until the job ends, also after an error, and whatever other clients of the same process do.',
  'renewal-too-rare': 'Extend it after a third of the TTL, and not at a fixed interval.',
  'renewal-goes-on':
    'End the renewal in a finally block, so that it also ends if the job fails. A client that does not get the lock must not change its expiry.',
  'never-granted':
    'The lock may wait for a message or a majority that never comes. Let it give up after some time, and try again.',
  'locked-out':
    'Something stays behind after an error or a dead client, such as a flag in the process or a place in a queue. Remove it in a finally block, or let it expire.',
  crashes:
    "Listen for errors of the Redis client (client.on('error', ...)), and catch the errors of all promises. The promise can also belong to a library, for example to its renewal.",
  stuck:
    'Set a timeout for all commands, and limit the retries. ioredis: commandTimeout. node-redis 6: commandOptions with timeout and rejectInFlight.',
  'blocks-itself': 'Release the lock on all servers after each attempt that fails.',
  'wrong-unit': 'In Redis, use PX and not EX.',
  'lost-script': 'If EVALSHA fails with NOSCRIPT, send the script with EVAL.',
  'never-expires':
    'Set the expiry in the command that takes the lock: SET key token NX PX 10000. A later SET without PX removes it.',
};

const overlapAdvice: Readonly<Record<OverlapCause, string>> = {
  'not-refused':
    'The second client began its job, although the lock was still taken. Test and take the lock in one command, with a new token each time (SET key token NX PX 10000). Run the job only if the answer says that the client got the lock.',
  'released-early': 'The lock was released while its job was still running. Wait for the end of the job: await job().',
};

const lostData = 'A server has lost the lock. Only fencing tokens protect the data then.';
const causes: Partial<Readonly<Record<Trouble, string>>> = {
  'pause-acquire': advice['granted-late'],
  'power-loss': lostData,
  'all-restart-late': lostData,
  'restart-empty': lostData,
  flushall: lostData,
  'clock-jump':
    'The clock of a server jumped, so the lease ended there too early. Only fencing tokens protect the data then.',
  'clock-drift':
    'The clocks of the servers run too fast, so leases end there too early. Only fencing tokens protect the data then.',
  'promote-lagging':
    'The new primary did not have the lock yet, because replicas copy it a little later. Only fencing tokens protect the data then.',
  'different-clocks':
    'The clocks of the app servers differ. Let the Redis server decide when a lock expires, and not the clocks of the clients.',
};

/** Returns the mistake as a sentence, without the name of the lock. */
export function storyText({ mistake, trouble, cause }: Pick<Story, 'mistake' | 'trouble' | 'cause'>): string {
  switch (mistake) {
    case 'overlap':
      return `two clients had the lock at the same time. ${(cause === 'released-early' ? undefined : causes[trouble]) ?? (cause === undefined ? advice.overlap : overlapAdvice[cause])}`;
    case 'granted-late':
      return `a client got the lock, although its lease had already ended. ${advice['granted-late']}`;
    case 'late-write':
      return `a client wrote its result after the next client had got the lock. ${advice['late-write']}`;
    case 'fence-not-growing':
      return `a fencing token was not greater than the one before. ${advice['fence-not-growing']}`;
    case 'renewal-stops':
      return `the lock stopped extending its lease while the job was running. ${advice['renewal-stops']}`;
    case 'renewal-too-rare':
      return `the lock extends its lease only after the lease has ended. ${advice['renewal-too-rare']}`;
    case 'renewal-goes-on':
      return `the lock is still extended although nobody works, so nobody gets it again. ${advice['renewal-goes-on']}`;
    case 'never-granted':
      return `a client waits for at least five minutes, although the lock is free. ${advice['never-granted']}`;
    case 'locked-out':
      return `a client never gets the lock again, although it is free. ${advice['locked-out']}`;
    case 'crashes':
      return `an error that nobody handles ends the program. ${advice.crashes}`;
    case 'blocks-itself':
      return `nobody gets the lock until the keys of failed attempts expire. ${advice['blocks-itself']}`;
    case 'wrong-unit':
      return `the TTL is in milliseconds, but the lock uses it as seconds. ${advice['wrong-unit']}`;
    case 'lost-script':
      return `nobody gets the lock any more, because the server does not know its script. Each restart deletes all scripts. ${advice['lost-script']}`;
    case 'stuck':
      return `a client waits for the lock for at least five minutes, also after the server can be reached again. ${advice.stuck}`;
    default:
      return `the lock of a dead client never expires, so nobody gets it again. ${advice['never-expires']}`;
  }
}
