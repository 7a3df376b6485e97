/** Recognises a line that only calls or awaits what its function was given, as in a helper for retries or timeouts. */
import { readFileSync } from 'node:fs';
import { placeIn, userPlacesIn, type Place } from './user-code.js';

/** The declaration of a parameter is searched this many lines above its use. */
const mostLinesAbove = 30;
const promiseCall = /\b(?:Promise\.\w+|Reflect\.apply)\(|\.(?:then|catch|finally|apply|call)\(/g;
/** A function with such a name calls the release or renewal that a library has returned, so it is no wrapper. */
const lockFunction = /release|unlock|extend|renew/i;

/** Returns the line that declares `name` as a parameter, if it is `lines[at]` or shortly above. */
function declarationOf(name: string, lines: readonly string[], at: number): string | undefined {
  const word = String.raw`(?<![\w$.])${name.replaceAll('$', String.raw`\$`)}(?![\w$])`;
  const inList = String.raw`(?<!\b(?:if|while|for|switch|catch)\s*)\((?:.*,)?\s*${word}\s*[,):=?].*(?:=>|\{)`;
  const pattern = new RegExp(String.raw`${inList}|${word}\s*=>`);
  return lines.slice(Math.max(0, at - mostLinesAbove), at + 1).findLast((line) => pattern.test(line));
}

/** @param at Index of the line in `lines`. */
export function isGenericWrapper(lines: readonly string[], at: number): boolean {
  const code = (lines[at] ?? '').replace(/\/\/.*/, '').replaceAll(promiseCall, '(');
  // A call of a method, such as `redis.set(` or `lock.release(`, says what the line does.
  if (code.length > 300 || /\.\s*[\w$]+\s*\(/.test(code)) return false;
  const used = code.matchAll(/\bawait\s+[([\s]*([\w$]+)\s*[,;)\]]|(?<![\w$.])([\w$]+)\s*\]?\(/g);
  return [...used].some(([, awaited, called]) => {
    const declaration = declarationOf(called ?? awaited, lines, at);
    return declaration !== undefined && !lockFunction.test(declaration);
  });
}

const known = new Map<string, boolean>();

function linesOf(file: string): readonly string[] {
  try {
    return readFileSync(file, 'utf8').split('\n');
  } catch {
    return [];
  }
}

/** Returns `place`, or null if it is in a generic wrapper. Such a line has nothing to do with a command. */
export function unlessGeneric(place: Place | null): Place | null {
  if (place === null) return null;
  const key = `${place.file}:${place.line}`;
  if (!known.has(key)) known.set(key, isGenericWrapper(linesOf(place.file), place.line - 1));
  return known.get(key) === true ? null : place;
}

/** Returns the innermost line of the user's code outside of generic wrappers, or else the innermost one. */
export function callerIn(stack: Error): Place | null {
  const innermost = placeIn(stack);
  if (innermost === null || unlessGeneric(innermost) !== null) return innermost;
  return userPlacesIn(stack).find((place) => unlessGeneric(place) !== null) ?? innermost;
}

/** Returns the line of the user's code that sends a command. Null if the stack trace has no such line. */
export const commandPlaceIn = (stack: Error): Place | null => unlessGeneric(callerIn(stack));
