import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { simulateLock, type SimulateOptions } from '../../src/api/simulate.js';
import { seededRandom } from '../../src/base/random.js';
import { drawApp, labelOf } from './model.js';
import { writeApp } from './write-app.js';

export const verdicts = ['bug', 'question', 'no bug', 'no verdict'] as const;

export interface Evaluated {
  readonly label: ReturnType<typeof labelOf>;
  readonly verdict: (typeof verdicts)[number];
  readonly message: string;
}

/** Writes the app with this number into `folder`, and returns the label of the model and the verdict of `simulate`. */
export async function evaluateApp(
  seed: number,
  number: number,
  folder: string,
  { hasTime = false, ...options }: SimulateOptions & { readonly hasTime?: boolean },
): Promise<Evaluated> {
  const random = seededRandom(seed, `app ${number}`);
  const app = drawApp(random, hasTime);
  const [label, file] = [labelOf(app), join(folder, `${seed}-${number}.mjs`)];
  writeFileSync(file, writeApp(app, random));
  try {
    const { isBroken, findings, message } = await simulateLock(file, options);
    return {
      label,
      message,
      verdict: isBroken ? 'bug' : findings.some(({ isQuestion }) => isQuestion) ? 'question' : 'no bug',
    };
  } catch (error) {
    return { label, verdict: 'no verdict', message: String(error) };
  }
}
