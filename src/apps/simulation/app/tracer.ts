/**
 * Finds the line of the user's code that has led to a request. The stack at the socket rarely shows that line, because
 * pools and ORMs send requests asynchronously. So each promise and callback remembers the stack on which it was
 * created. This is slow, so it is turned on only for runs that need source lines.
 */
import { createHook, executionAsyncResource } from 'node:async_hooks';
import { stackHere, userPlacesIn, type Place } from '../../../user-code/user-code.js';

export interface Trace {
  readonly stack: Error;
  readonly parent: Trace | null;
  places?: readonly Place[];
}

const framesKept = 26;
const traces = new WeakMap<object, Trace | null>();
let isOn = false;
let stacksLeft = Infinity;
const hook = createHook({ init: (_id, _type, _trigger, resource) => void traces.set(resource, traceHere()) });

/** @param mostStacks The tracing ends by itself after this number of stacks. */
export function setTracing(isTraced: boolean, mostStacks = Infinity): void {
  [isOn, stacksLeft] = [isTraced, mostStacks];
  if (isOn) hook.enable();
  else hook.disable();
}

export function traceHere(): Trace | null {
  if (!isOn) return null;
  if ((stacksLeft -= 1) <= 0) setTracing(false);
  return { stack: stackHere(framesKept), parent: traces.get(executionAsyncResource()) ?? null };
}

/** Makes the running callback a continuation of `trace`. */
export function continueTrace(trace: Trace | null): void {
  traces.set(executionAsyncResource(), trace);
}

/** Returns the lines of the user's code, innermost first. They come from the newest stack that has such lines. */
export function placesOf(trace: Trace | null): readonly Place[] {
  for (let one = trace; one !== null; one = one.parent) {
    one.places ??= userPlacesIn(one.stack);
    if (one.places.length > 0) return (trace!.places = one.places);
  }
  return [];
}
