/** Explains a call of a lock that failed although no fault was injected. */
import { formatMs } from '../../base/units.js';
import { requestsOfCall } from '../test-cases/failed-calls.js';
import type { FailedCall, TestCaseHistory, KeyState } from '../test-cases/history.js';
import type { Violation } from '../test-cases/violation.js';
import { explained, type Explained, type Sentence } from './explanation.js';
import { effects, errorText, sentByText, sentText } from './words.js';

/** Returns, for example, "extend returns false" or "release throws". */
export function failureText({ operation, result }: FailedCall): string {
  return result === null ? `${operation} throws` : `${operation} returns ${result}`;
}

/** @param trigger The condition without which the call succeeds. */
export function describeFailedCall(
  history: TestCaseHistory,
  violation: Violation,
  trigger: Sentence,
  ttlNote: Sentence,
): Explained {
  const { name, job, cause, lastChange, ms = 0 } = violation;
  if (job?.failure == null) throw new Error(`${name} needs a failed call`);
  const { failure, extensions, call } = job;
  const request = requestsOfCall(history, job, failure).at(-1);
  const ended = job.isAborted ? 'stopped its job' : 'finished its job';
  const action = failure.operation === 'withLock' ? ended : `called ${failure.operation}`;
  const observed = [
    `${call.client} ${action} ${formatMs(ms)} after the server had granted or renewed its lease of ${formatMs(history.ttlMs)}`,
    // Servers without a proxy have no recorded requests at all.
    request === undefined && history.requests.length > 0 && 'It then sent no command',
    request !== undefined && request !== lastChange?.request && `It then sent ${sentText(history, request)}`,
    cause === undefined && lastChangeText(history, lastChange),
    failure.error !== null && `The error was: ${errorText(failure.error)}`,
  ];
  if (name === 'extension-limit') {
    const renewals = extensions.length === 1 ? '1 renewal' : `${extensions.length} renewals`;
    const note = 'This is not reported as a bug, because the lock may limit its renewals on purpose';
    return explained(`${failureText(failure)} after ${renewals} of a lease`, { observed, note: [note] });
  }
  const afterJob = job.isAborted ? ' after it has aborted its job' : ' after its job has succeeded';
  const when = failure.operation === 'withLock' ? afterJob : '';
  return explained(`${failureText(failure)}${when}, although no fault was injected`, {
    cause: [causeText(history, violation)],
    observed,
    trigger: [trigger],
    note: [
      ttlNote,
      !history.isVirtual && 'On the wall clock this is only a warning, because a busy machine can cause a timeout',
    ],
  });
}

function causeText(history: TestCaseHistory, { cause, lastChange }: Violation): Sentence {
  if (cause === undefined || lastChange?.request == null) return false;
  const sent = sentByText(history, lastChange.request);
  const lock = `${cause.job.call.client}'s lock`;
  if (cause.kind === 'changed') return `${sent}, which ${effects[cause.state.change][1]} ${lock}`;
  return `${sent}, and ${lock} then expired after only ${formatMs(lastChange.endMs - lastChange.atMs)}`;
}

function lastChangeText(history: TestCaseHistory, state: KeyState | undefined): Sentence {
  if (state?.request == null) return false;
  const verb = state.change === 'taken' ? 'created' : effects[state.change][1];
  return `The last change of the key: ${sentByText(history, state.request)}, which ${verb} it`;
}

export function describeThrowAfterExpiry({ name, job }: Violation): Explained {
  if (job?.failure == null) throw new Error(`${name} needs a failed call`);
  return explained(`${failureText(job.failure)} after its job has succeeded, because the lease had expired`, {
    note: ['The caller must tell this error from a failed job, or it may run the job a second time'],
  });
}
