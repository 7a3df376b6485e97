/** Assembles the labelled parts of a finding, and the paragraph that holds them all. */
import { hideSecrets } from '../../base/passwords.js';
import type { FindingExplanation, LockFinding } from '../../contract/lock-test.js';

/** A sentence without its full stop. False or undefined if it does not apply. */
export type Sentence = string | false | undefined;
export type Explained = Required<Pick<LockFinding, 'text' | 'explanation'>>;
type Part = Exclude<keyof FindingExplanation, 'summary'>;

const partOrder: readonly Part[] = ['expected', 'cause', 'observed', 'trigger', 'note'];

/** Capitalizes each sentence, so none may start with a name from the user's code. */
export function explained(summary: string, parts: Partial<Record<Part, readonly Sentence[]>>): Explained {
  const explanation: { summary: string } & Partial<Record<Part, string>> = { summary: hideSecrets(summary) };
  const paragraph = [explanation.summary];
  for (const part of partOrder) {
    const sentences = (parts[part] ?? []).flatMap((one) => (one ? one[0].toUpperCase() + one.slice(1) : []));
    if (sentences.length === 0) continue;
    const text = hideSecrets(sentences.join('. '));
    explanation[part] = text;
    paragraph.push(part === 'trigger' ? `Trigger: ${text}` : text);
  }
  return { text: paragraph.join('. '), explanation };
}
