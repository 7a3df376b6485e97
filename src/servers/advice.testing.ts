/** Returns the pattern for the installation hint that lockbench prints on this system if a server is not installed. */
export function adviceHere(onLinux: RegExp): RegExp {
  return process.platform === 'darwin' ? /Install it, then try again: brew install/ : onLinux;
}
