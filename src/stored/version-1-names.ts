/**
 * Translates the names of schema version 1 that occur in several kinds of files. Many files of version 2 have these
 * names too, alongside the current ones.
 */
import type { Addresses, BackendName, Claims, Endpoint, FaultRecord } from '../contract/index.js';

/** The backend of a lock, or `library` for a published library on Redis. */
export type Engine = BackendName | 'library';

export function backendOf(engine: Engine = 'redis'): BackendName {
  return engine === 'library' ? 'redis' : engine;
}

export interface StoredAddresses {
  /** In version 1, a list of the Redis servers. */
  readonly external: Addresses | readonly Endpoint[];
  /** The servers of all other backends. */
  readonly addresses?: Addresses;
}

export function currentAddresses({ external, addresses = {} }: StoredAddresses): Addresses {
  if (!Array.isArray(external)) return external as Addresses;
  return external.length === 0 ? addresses : { redis: external, ...addresses };
}

export type StoredClaims = Claims & { readonly waitsAsAsked?: boolean };

export function currentClaims({ waitsAsAsked, ...claims }: StoredClaims): Claims {
  return waitsAsAsked === undefined ? claims : { honoursWaitTime: waitsAsAsked, ...claims };
}

interface FirstFault extends Omit<FaultRecord, 'servers' | 'clients' | 'whyNoEffect' | 'whyNotHealed' | 'steps'> {
  /** Names of the servers that the fault affected, such as "master 2, master 4". */
  readonly target: string;
  readonly steps: readonly { readonly atMs: number; readonly what: string }[];
}

export type StoredFault = FirstFault | (FaultRecord & { readonly target?: string });

export function currentFault({ target = '', ...fault }: StoredFault): FaultRecord {
  const gapBeforeMs = fault.gapBeforeMs ?? null;
  if ('servers' in fault) return { ...fault, gapBeforeMs };
  const [, what = '', whyNoEffect, whyNotHealed = null] =
    /^(.*?)(?:; no effect: (.*?))?(?:; not healed: (.*))?$/s.exec(fault.what) ?? [];
  const hasBegun = fault.startedMs !== null;
  return {
    ...fault,
    servers: target === '' ? [] : target.split(', '),
    clients: [],
    what: hasBegun ? what : '',
    whyNoEffect: fault.effective ? null : (whyNoEffect ?? what),
    whyNotHealed,
    gapBeforeMs,
    emptied: fault.emptied ?? [],
    steps: fault.steps.map((step) => ({ ...step, server: null })),
  };
}

/** Returns today's text for a step of a trace or a diagram. */
export const currentStepText = (stored: string): string => stored.replace(/\bis paused$/, 'stalls');
