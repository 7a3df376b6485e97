import { documentPath } from '../base/documents.js';
import { LockbenchError } from '../contract/index.js';

/** The strategy does not follow the interface. Unlike an error of the lock, this ends a benchmark. */
export class InvalidStrategy extends LockbenchError {
  constructor(file: string, problem: string) {
    super('BAD_PLUGIN', `${file} is not a valid strategy: ${problem}`, `See ${documentPath('full-strategy.md')}.`);
  }
}

/** A builder got an incomplete description while the user's file was imported. The loader adds the file's name. */
export class IncompleteDescription extends TypeError {}
