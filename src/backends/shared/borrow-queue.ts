import type { Cancel, LockbenchError } from '../../contract/index.js';

const maxWaiting = 10_000;

interface Borrower<T> {
  lend(loan: T): void;
  reject(error: LockbenchError): void;
}

export class BorrowQueue<T> {
  readonly #waiting = new Set<Borrower<T>>();

  constructor(private readonly unavailable: (reason: string) => LockbenchError) {}

  get size(): number {
    return this.#waiting.size;
  }

  wait(cancel: Cancel): Promise<T> {
    if (cancel.cancelled) return Promise.reject(this.unavailable('cancelled'));
    if (this.#waiting.size >= maxWaiting)
      return Promise.reject(this.unavailable(`too many clients (${maxWaiting}) are already waiting for a connection`));
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        this.#waiting.delete(borrower);
        stopListening();
      };
      const borrower: Borrower<T> = {
        lend: (loan) => {
          leave();
          resolve(loan);
        },
        reject: (error) => {
          leave();
          reject(error);
        },
      };
      const stopListening = cancel.onCancel(() => borrower.reject(this.unavailable('cancelled')));
      this.#waiting.add(borrower);
    });
  }

  /**
   * Hands free connections to the waiting callers, in order of arrival.
   * @param next Returns a free connection, or null if none is left.
   */
  serve(next: () => T | null): void {
    for (const borrower of this.#waiting) {
      const loan = next();
      if (loan === null) return;
      borrower.lend(loan);
    }
  }

  rejectFirst(error: LockbenchError): void {
    for (const first of [...this.#waiting].slice(0, 1)) first.reject(error);
  }

  rejectAll(error: LockbenchError): void {
    for (const one of this.#waiting) one.reject(error);
  }
}
