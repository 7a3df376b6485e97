/** Reads the warnings of a result that stored only their sentences. */
import type { RunResult, Warning } from '../contract/index.js';
import { invalidityWarnings } from '../measure/metrics/warnings/of-plan.js';
import { labelledSentenceOf } from '../measure/metrics/warnings/sentences.js';

export function warningsOfSentences(sentences: readonly string[], runs: readonly RunResult[]): readonly Warning[] {
  // Reports explain an invalid run by themselves, and would otherwise print its reason twice.
  const derived = runs.flatMap(invalidityWarnings);
  return sentences.map((sentence) => {
    const known = derived.find((warning) => labelledSentenceOf(warning) === sentence);
    if (known !== undefined) return known;
    const lock = runs.find(({ strategy }) => sentence.startsWith(`${strategy}: `))?.strategy ?? null;
    return { code: 'stored', lock, values: { text: lock === null ? sentence : sentence.slice(`${lock}: `.length) } };
  });
}
