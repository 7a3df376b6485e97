/** Returns what the advice for a missing server program must match on this system. On macOS, it is one command. */
export function adviceHere(onLinux: RegExp): RegExp {
  return process.platform === 'darwin' ? /Install it, then try again: brew install/ : onLinux;
}
