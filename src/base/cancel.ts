import type { Cancel } from '../contract/index.js';

/**
 * `cancel` calls each listener once. Listeners are kept in an array, because a Map needs more memory when thousands of
 * them come and go.
 */
export class CancelSource implements Cancel {
  #cancelled = false;
  readonly #listeners: ((() => void) | null)[] = [];
  readonly #freeSlots: number[] = [];

  get cancelled(): boolean {
    return this.#cancelled;
  }

  onCancel(listener: () => void): () => void {
    if (this.#cancelled) {
      listener();
      return () => {};
    }
    const slot = this.#freeSlots.pop() ?? this.#listeners.length;
    this.#listeners[slot] = listener;
    let listening = true;
    return () => {
      if (!listening) return;
      listening = false;
      this.#listeners[slot] = null;
      this.#freeSlots.push(slot);
    };
  }

  cancel(): void {
    if (this.#cancelled) return;
    this.#cancelled = true;
    for (let slot = 0; slot < this.#listeners.length; slot += 1) {
      const listener = this.#listeners[slot];
      this.#listeners[slot] = null;
      listener?.();
    }
  }
}

export const noCancel: Cancel = { cancelled: false, onCancel: () => () => {} };
