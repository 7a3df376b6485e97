/** Calls a function of the user's file as lockbench calls a lock: unmarked, and with its own frames on the stack. */
export async function callAsLock(call: () => unknown): Promise<unknown> {
  return await call();
}
