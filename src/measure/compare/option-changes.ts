/** Finds the options in which two stored runs differ, because those can explain or hide a change. */
import { formatSettingMs } from '../../base/units.js';
import type { OptionChange } from '../../contract/baseline.js';
import type { RunResult } from '../../contract/index.js';
import { holdOption } from '../../rules/hold.js';
import { formatRetry } from '../../rules/retry-name.js';

type Settings = Readonly<Record<string, string | number | boolean | null | undefined>>;

function optionsOf(run: RunResult): Settings {
  const { topology, load, retry } = run;
  return {
    '--topology': topology.kind,
    '--nodes': topology.nodes,
    '--replicas': topology.replicas,
    '--persistence': run.persistence,
    '--client': run.client,
    '--retry': formatRetry(retry),
    '--retries': retry.limit,
    '--workers': run.workers,
    '--clients': run.contenders,
    '--isolate': run.isolate,
    '--keys': run.keys,
    '--key-choice': run.keyChoice,
    '--load': load.shape,
    '--rate': [load.targetHz ?? [], load.rampToHz ?? []].flat().join('..'),
    '--workload': run.workload,
    '--holder': run.holder,
    '--fencing': run.fencing,
    '--ttl': formatSettingMs(run.ttlMs),
    '--hold': holdOption(run),
    '--think': formatSettingMs(run.thinkMs),
    '--wait': formatSettingMs(run.waitMs),
    '--latency': run.latencyMs.map(formatSettingMs).join(),
    '--zones': run.zones?.roundTripsMs.map(formatSettingMs).join(),
    '--fault': [...new Set(run.faults.map(({ name }) => name))].join(),
    ...run.options,
  };
}

export function optionChanges(baseline: RunResult, candidate: RunResult): readonly OptionChange[] {
  const [before, now] = [optionsOf(baseline), optionsOf(candidate)];
  const textOf = (value: Settings[string]): string => String(value ?? '') || 'none';
  return Object.keys(now)
    .filter((option) => option in before)
    .map((option) => ({ option, baseline: textOf(before[option]), candidate: textOf(now[option]) }))
    .filter((one) => one.baseline !== one.candidate);
}
