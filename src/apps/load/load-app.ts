/** Loads the file of calls in a process of a load test, where it can reach only the servers of the test. */
import { loadCalls, type LoadedCalls } from '../load-calls.js';
import { OwnNetwork, type NetworkRules } from '../../user-code/guard/own-network.js';
import { onMissingConsent } from '../../user-code/guard/program-consent.js';
import { serverVariables } from '../../user-code/server-variables.js';
import { LockbenchError, type CallsRun, type StrategyPlan } from '../../contract/index.js';
import { guardUserCode, type AppRules } from '../../user-code/guard/background-work.js';

export interface AppSource extends Pick<CallsRun, 'urls' | 'folder'> {
  readonly file: string;
  readonly calls: NonNullable<StrategyPlan['calls']>;
}

export async function loadApp(
  { file, calls, urls, folder }: AppSource,
  refuse: NetworkRules['refuse'],
  background: AppRules,
): Promise<LoadedCalls> {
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
  onMissingConsent(refuse);
  guardUserCode(background);
  const app = await loadCalls(file, folder);
  if (Object.keys(app.calls).length > 0) return app;
  throw new LockbenchError(
    'BAD_PLUGIN',
    `${file} has no calls, which a load test needs`,
    'Add a function to "calls". To test jobs alone, use "lockbench simulate".',
  );
}
