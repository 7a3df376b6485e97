/** Returns a pattern for the expected installation hint: `brew install` on macOS, otherwise `onLinux`. */
export function adviceHere(onLinux: RegExp): RegExp {
  return process.platform === 'darwin' ? /Install it, then try again: brew install/ : onLinux;
}
