/** Explains why a lock does not work even for one client without a fault, with the commands that its acquire sent. */
import { numbered } from '../../base/placeholders.js';
import { LockbenchError } from '../../contract/index.js';
import { lastErrorReply } from '../test-cases/error-reply.js';
import { requestsOf, type Call, type TestCaseHistory, type Request } from '../test-cases/history.js';
import { crashAdvice, crashedText } from './crash-text.js';
import { sentText } from './words.js';

const mostLines = 8;
const signatureAdvice =
  'lockbench calls withLock(name, ttlMs, job), which must run the job. If yours has other parameters, wrap it in such a function.';

/**
 * Throws if the lock was never acquired or never released in its first trial run.
 * @param seesCommands False if no proxy records the commands, so that their absence proves nothing.
 */
export function refuseUnusable(history: TestCaseHistory, seesCommands: boolean): void {
  const { jobs, deaths } = history;
  if (jobs.length > 0 && (jobs[0].call.returnedMs < Infinity || deaths.length > 0)) return;
  const [call, requests] = firstAttempt(history);
  const crash = deaths.at(0)?.error ?? null;
  const error = crash ?? thrownError(history, call);
  const { what, advice } = symptomOf(history);
  const trace = seesCommands && jobs.length === 0 && call !== undefined ? traceLines(history, call, requests) : [];
  const refuse = (message: string, guess: string | null): never => {
    const evidence = jobs.length === 0 ? evidenceLines(history, requests) : [];
    const lines = [...trace, ...(evidence.length > 0 || guess === null ? evidence : [guess])];
    throw new LockbenchError('BAD_PLUGIN', message, numbered(lines.join('\n')));
  };
  if (error === null) return refuse(what, advice);
  const place = error.place === null ? '' : `${error.place.file}:${error.place.line}: `;
  if (call === undefined) return refuse(`${place}${error.text}`, advice);
  if (crash !== null)
    return refuse(
      `${place}${crashedText(crash)}: ${error.text}`,
      `${crashAdvice(crash) ?? 'A lock must not end the process without a fault'}.`,
    );
  refuse(`${place}the lock threw an error: ${error.text}`, requests.length === 0 ? setupAdvice(history) : null);
}

/** Says what to check in a lock that throws without a recorded command. */
function setupAdvice({ facts }: TestCaseHistory): string {
  const client = 'Check that the lock gets the kind of client that it expects, and that this client is connected.';
  return facts.runsJobs ? `${client}\n${signatureAdvice}` : client;
}

/** Returns the error of `call`, or else the last error of any call. */
function thrownError({ calls }: TestCaseHistory, call: Call | undefined): Call['error'] {
  return call?.error ?? calls.findLast(({ error }) => error !== null)?.error ?? null;
}

/** Returns what the replies of the servers say about the cause. */
function evidenceLines(history: TestCaseHistory, requests: readonly Request[]): readonly string[] {
  const reply = lastErrorReply(history.requests, history.handshakeError);
  const error = reply === null ? null : `The lock was never acquired. The server's last error reply was: ${reply}`;
  return [error, serverAdvice(history, requests) ?? earlierWriteText(history, requests)].filter(
    (line) => line !== null,
  );
}

/** The commands that can create a key. What a script does is not known. */
const writeCommand =
  /^(P?SET(NX|EX)?|GETSET|MSET(NX)?|APPEND|(IN|DE)CR(BY)?|H(SET(NX)?|MSET|INCRBY)|[SZX]ADD|[LR]PUSH)$/i;
const scriptCommand = /^(EVAL|EVALSHA|FCALL)$/i;
const isRefusal = (answer = ''): boolean => /^([$*]-1|_|:0)\r/.test(answer);

function keysOf([name = '', ...rest]: readonly string[]): readonly string[] {
  if (scriptCommand.test(name)) return rest.slice(2, 2 + Number(rest[1]));
  return writeCommand.test(name) ? rest.slice(0, 1) : [];
}

/** Names the command that wrote the key of a refused acquire. The servers were empty when the lock was loaded. */
function earlierWriteText(history: TestCaseHistory, requests: readonly Request[]): string | null {
  const all = history.requests;
  for (const refused of requests) {
    const keys = refused.commands.flatMap((words, at) => (isRefusal(refused.answers[at]) ? keysOf(words) : []));
    for (const earlier of all.slice(0, all.indexOf(refused)).filter(({ server }) => server === refused.server)) {
      const at = earlier.commands.findIndex((words, index) => {
        const answer = earlier.answers.at(index) ?? '-';
        return !answer.startsWith('-') && !isRefusal(answer) && keysOf(words).some((key) => keys.includes(key));
      });
      if (at < 0) continue;
      const write = { ...earlier, commands: [earlier.commands[at]], answers: [earlier.answers[at]] };
      const verb = scriptCommand.test(write.commands[0][0]) ? 'run a script on' : 'written';
      return `The lock's own code had already ${verb} that key: ${sentText(history, write)}`;
    }
  }
  return null;
}

function symptomOf({ calls, jobs, facts }: TestCaseHistory): { readonly what: string; readonly advice: string } {
  if (jobs.length > 0)
    return {
      what: `${facts.runsJobs ? 'withLock' : 'release'} did not return after the end of the job`,
      advice: 'Check that the release always returns.',
    };
  const acquire = facts.runsJobs ? 'withLock' : 'acquire';
  if (calls.length === 0 || calls[0].returnedMs === Infinity)
    return {
      what: `${calls.length === 0 ? "the adapter's function" : acquire} did not return, although nobody held the lock`,
      advice: 'Check that the lock connects to the servers that lockbench provides.',
    };
  if (facts.runsJobs)
    return {
      what: 'withLock returned without calling its third argument, although nobody held the lock',
      advice: signatureAdvice,
    };
  return {
    what: 'acquire returned nothing, although nobody held the lock',
    advice: 'On success, acquire must return the lock.',
  };
}

/**
 * Returns the first call that sent a command, with its requests. Earlier calls may have failed only because the client
 * was still connecting. Requests count until the next call, because the lock may have forgotten to await them.
 */
function firstAttempt(history: TestCaseHistory): readonly [Call | undefined, readonly Request[]] {
  const { calls } = history;
  for (const [at, call] of calls.entries()) {
    const requests = requestsOf(history, call.process, call.calledMs, calls.at(at + 1)?.calledMs ?? Infinity);
    if (requests.length > 0) return [call, requests];
  }
  return [calls.at(0), []];
}

function traceLines(history: TestCaseHistory, call: Call, requests: readonly Request[]): string[] {
  const { calls, facts } = history;
  if (requests.length === 0) return ['The acquire sent no command to the server, not counting connection setup.'];
  const counts = new Map<string, { readonly text: string; count: number }>();
  for (const request of requests) {
    // A client can send its login in the same packet as its first command.
    const commands = request.commands.filter(([name]) => !/^(AUTH|HELLO)$/i.test(name));
    const text = `${sentText(history, { ...request, commands })}${facts.servers > 1 ? ` on server ${request.server + 1}` : ''}`;
    // Retries can differ in their token, so they are compared without their arguments.
    const key = JSON.stringify([request.server, request.signature, request.commands[0][1], request.answers]);
    counts.getOrInsert(key, { text, count: 0 }).count += 1;
  }
  const lines = [...counts.values()].map(({ text, count }) => `  ${text}${count > 1 ? ` (${count} times)` : ''}`);
  return [
    `The first acquire ${call === calls[0] ? '' : 'that reached the server '}sent and received:`,
    ...lines.slice(0, mostLines),
    ...(lines.length > mostLines ? [`  and ${lines.length - mostLines} more`] : []),
  ];
}

/** Returns the option for other servers if the requests show that the lock expects them. Otherwise returns null. */
function serverAdvice({ facts }: TestCaseHistory, requests: readonly Request[]): string | null {
  const isUnconfirmedWait = ({ signature, answers }: Request): boolean =>
    signature.endsWith('WAIT') && answers.at(-1) === ':0\r\n';
  if (requests.some(isUnconfirmedWait))
    return 'No replica confirmed the WAIT. To start replicas, add --topology replicated.';
  const copies = Map.groupBy(requests, ({ server, commands }) => JSON.stringify([server, commands]));
  for (const same of copies.values()) {
    const connections = new Set(same.map(({ sender }) => sender.connection)).size;
    // The server grants the first copy and refuses the others, so the lock blocks itself.
    const hasConflict = new Set(same.map(({ answers }) => answers.join())).size > 1;
    if (connections > 1 && hasConflict)
      return `The lock sent the same command to one server over ${connections} connections, as if they were independent servers. To start that many, add --nodes ${facts.servers + connections - 1}.`;
  }
  return null;
}
