/** Builds the verdicts that tests expect. Times are in ms since the start of the measurement, as in `historyOf`. */
import type { CountName, Evidence, ReasonName, Verdict, Wait } from '../../contract/index.js';

export const ns = (ms: number): number => 5_000e6 + ms * 1e6;

export function waited(sinceMs: number, untilMs: number, key = 0): Wait {
  return { key, sinceNs: ns(sinceMs), untilNs: ns(untilMs) };
}

export function passed(check: string, samples: number): Verdict {
  return { check, verdict: 'pass', claimed: true, violations: 0, samples, evidence: [] };
}

export function failed(check: string, violations: number, samples: number, ...evidence: Evidence[]): Verdict {
  return { check, verdict: 'fail', claimed: true, violations, samples, evidence };
}

export function notDecided(check: string, ...evidence: Evidence[]): Verdict {
  return { check, verdict: 'undecided', claimed: true, violations: 0, samples: 0, evidence };
}

export function counted(what: CountName, seen: number, expected: number): Evidence {
  return { kind: 'count', what, seen, expected, key: null };
}

export function reason(what: ReasonName, ...names: string[]): Evidence {
  return { kind: 'reason', what, names };
}
