/** Says how a lock has crashed its process, and what prevents that kind of crash. */
import type { Crash, CrashKind } from '../test-cases/crash.js';
import type { Sentence } from './explanation.js';
import { placeText } from './words.js';

const kinds: Readonly<Record<CrashKind, { readonly what: string; readonly advice: string }>> = {
  rejection: {
    what: 'an unhandled rejection',
    advice: 'Await or catch every promise that can reject, including those that then() and finally() return',
  },
  exception: {
    what: 'an uncaught exception',
    advice: 'Catch the error in the timer or callback that throws it',
  },
  'error-event': {
    what: 'an error event without a listener',
    advice: "Add a listener with .on('error', …) to every client, including duplicates and subscribers",
  },
};

export function crashFacts({ kind, text, place, wasCaught }: Crash): readonly Sentence[] {
  const how = kind === undefined ? '' : ` ${kinds[kind].what}`;
  return [
    `The process ended with${how}: ${text}${place === null ? '' : ` (${placeText(place)})`}`,
    kind === 'rejection' &&
      wasCaught === true &&
      'The caller had handled the same error, so a second promise was rejected with it',
  ];
}

export function crashAdvice(crash: Crash | null | undefined): string | undefined {
  return crash?.kind === undefined ? undefined : kinds[crash.kind].advice;
}

/** Returns "the process crashed", followed by the kind of the crash if it is known. */
export function crashedText({ kind }: Crash): string {
  return kind === undefined ? 'the process crashed' : `the process crashed with ${kinds[kind].what}`;
}
