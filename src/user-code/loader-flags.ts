/** Returns the Node.js flags of this process that preload modules, such as `--import tsx`. The user's code may need them. */
export function loaderFlags(): readonly string[] {
  return process.execArgv.flatMap((flag, at, flags) => {
    if (!/^(--import|--require|-r|--loader|--experimental-loader)(=|$)/.test(flag)) return [];
    return flag.includes('=') ? [flag] : [flag, flags[at + 1]];
  });
}
