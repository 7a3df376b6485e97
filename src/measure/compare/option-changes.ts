/** Finds the options in which two stored runs differ, because those can explain or hide a change. */
import type { OptionChange } from '../../contract/baseline.js';
import type { RunResult } from '../../contract/index.js';
import { shownLoad } from '../../rules/load-options.js';
import { formatRetry, hasOnlyOwnRetries } from '../../rules/retry-name.js';

type Settings = Readonly<Record<string, string | number | boolean | null | undefined>>;

function optionsOf(run: RunResult, variables: readonly string[]): Settings {
  const { topology, retry } = run;
  return {
    '--topology': topology.kind,
    '--nodes': topology.nodes,
    '--replicas': topology.replicas,
    '--persistence': run.persistence,
    '--client': run.client,
    '--dotenv': run.dotenv,
    '--retry': hasOnlyOwnRetries(run) ? null : formatRetry(retry),
    '--retries': retry.limit,
    ...shownLoad(run),
    ...run.options,
    ...Object.fromEntries(variables.map((name) => [`--env ${name}`, run.envValues?.[name]])),
  };
}

export function optionChanges(baseline: RunResult, candidate: RunResult): readonly OptionChange[] {
  const variables = Object.keys({ ...baseline.envValues, ...candidate.envValues });
  const [before, now] = [optionsOf(baseline, variables), optionsOf(candidate, variables)];
  const textOf = (value: Settings[string]): string => String(value ?? '') || 'none';
  return Object.keys(now)
    .filter((option) => option in before && (option !== '--holder' || baseline.holder !== candidate.holder))
    .map((option) => ({ option, baseline: textOf(before[option]), candidate: textOf(now[option]) }))
    .filter((one) => one.baseline !== one.candidate);
}
