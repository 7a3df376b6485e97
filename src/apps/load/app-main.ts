/** Entry point of the process that runs `setup` before a load test, or `check` after it. */
import { answerRequests } from '../../user-code/child-process.js';
import { messageOf, thrownOf, thrownText, type Thrown } from '../../user-code/app-errors.js';
import { copyOfGiven } from '../load-calls.js';
import { replaceExit } from '../../user-code/user-code.js';
import { LockbenchError, type CallsOutcome, type Plan } from '../../contract/index.js';
import { loadApp, type AppSource } from './load-app.js';
import type { Outcomes } from './session.js';
import { runAs } from '../../user-code/guard/actor.js';

export type AppRequest = { readonly app: AppSource } & (
  | { readonly kind: 'setup'; readonly ids: readonly number[]; readonly thresholds: Plan['thresholds'] }
  | { readonly kind: 'check'; readonly outcomes: readonly Outcomes[]; readonly given: unknown }
);

export interface AppAnswer {
  readonly kind: 'ran';
  readonly given: unknown;
  /** The message of the error that `setup` or `check` has thrown. Null if there was none. */
  readonly error: string | null;
  readonly thrown?: Thrown;
}

function outcomeOf(outcomes: readonly Outcomes[], given: unknown): CallsOutcome {
  const all = (of: keyof Outcomes): string[] =>
    outcomes.flatMap((one) => [...one[of]].flatMap(([text, count]) => Array<string>(count).fill(text)));
  const ended = all('answers').map((text) => JSON.parse(text) as [string, number, unknown]);
  return {
    effects: all('effects'),
    calls: ended.map(([name, id]) => ({ name, id })),
    answers: ended.map(([, , answer]) => answer),
    given,
  };
}

function checkThresholds(thresholds: Plan['thresholds'], names: readonly string[]): void {
  const wrong = thresholds.find(({ call }) => call !== undefined && !names.includes(call));
  if (wrong !== undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--threshold ${wrong.text}: there is no call ${wrong.call}`,
      `The calls are ${names.join(', ')}.`,
    );
}

Error.stackTraceLimit = 30;
let onCrash: (error: unknown) => void = () => {};
replaceExit((call) => onCrash(call), 'the app');
answerRequests(
  (request: AppRequest) =>
    new Promise<AppAnswer>((resolve, reject) => {
      onCrash = (error) =>
        reject(new LockbenchError('BAD_PLUGIN', `the app exited its process${thrownText(thrownOf(error))}`));
      const run = async (): Promise<void> => {
        const file = await loadApp(request.app, reject, { isInCall: () => false });
        if (request.kind === 'setup') checkThresholds(request.thresholds, Object.keys(file.calls));
        try {
          const isSetup = request.kind === 'setup';
          const value = await runAs(isSetup ? 'setup' : 'call', () =>
            isSetup
              ? file.setup?.({ ids: request.ids, isLoadTest: true })
              : file.check?.(outcomeOf(request.outcomes, request.given)),
          );
          resolve({
            kind: 'ran',
            given: isSetup ? copyOfGiven(value) : null,
            error: !isSetup && value === false ? 'check returned false' : null,
          });
        } catch (error) {
          resolve({ kind: 'ran', given: null, error: messageOf(error), thrown: thrownOf(error) });
        }
      };
      run().catch(reject);
    }),
  undefined,
  (error) => (onCrash(error), true),
);
