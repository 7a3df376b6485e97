/** Loads the file of calls in a process of a load test, where it can reach only the servers of the test. */
import { loadCalls } from '../../user-code/calls-file.js';
import { OwnNetwork, type NetworkRules } from '../../user-code/guard/own-network.js';
import { serverVariables } from '../../user-code/server-variables.js';
import type { Calls, CallsRun, StrategyPlan } from '../../contract/index.js';
import { guardUserCode, type AppRules } from '../../user-code/guard/background-work.js';

export interface AppSource extends Pick<CallsRun, 'urls' | 'folder'> {
  readonly file: string;
  readonly calls: NonNullable<StrategyPlan['calls']>;
}

export function loadApp(
  { file, calls, urls, folder }: AppSource,
  refuse: NetworkRules['refuse'],
  background: AppRules,
): Promise<Calls> {
  for (const [server, url] of Object.entries(urls))
    Object.assign(
      process.env,
      serverVariables(calls[server as keyof typeof calls], { kind: 'single' }, { urls: [url] }),
    );
  new OwnNetwork({
    folder,
    servers: Object.values(urls).map((url) => new URL(url).host),
    onServer: () => true,
    refuse,
  });
  guardUserCode(background);
  return loadCalls(file, folder);
}
