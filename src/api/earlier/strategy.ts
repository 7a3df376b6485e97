/**
 * Converts locks that were written for earlier versions to the current interface. The old format has a field `engine`
 * instead of `backend`, and differs in a few other fields.
 */
import type {
  BackendClients,
  Claims,
  Guarantees,
  AdapterEnv,
  LockSession as CurrentSession,
  LockStrategy as CurrentStrategy,
  Options,
  PortName,
  StrategyEnv as CurrentEnv,
  Topology,
  TtlRules,
} from '../../contract/index.js';
import { currentClaims } from '../../base/earlier-names.js';
import { withBothNames } from './redis-node.js';

export interface StrategyEnv extends CurrentEnv {
  /** @deprecated Only lockbench's own wrapper for adapters uses this. */
  readonly leaseKey?: Exclude<AdapterEnv['leaseKey'], undefined>;
  /** @deprecated Only lockbench's own wrapper for adapters uses this. */
  readonly hasNoLease?: true;
}

export interface LockSession extends CurrentSession {
  /** @deprecated Only lockbench's own wrapper for adapters uses this. */
  signalProcesses?(signal: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL'): void;
  /** @deprecated Only lockbench's own wrapper for adapters uses this. */
  loseLocks?(): void;
}

export interface StrategyWithJudge<P extends PortName = PortName, O = Options> extends Omit<
  CurrentStrategy<P, O>,
  'guarantees' | 'open'
> {
  /** @deprecated Only lockbench's own wrapper for adapters uses this. */
  readonly isModule?: true;
  /** The older name of `StrategyDefinition.guarantees`. */
  judge(options: O, topology: Topology): Guarantees;
  open(backend: BackendClients[P], env: StrategyEnv, options: O): Promise<LockSession>;
}

type EarlierGuarantees =
  | { readonly claims: Claims & { readonly waitsAsAsked?: boolean }; readonly ttl: TtlRules }
  | { readonly refused: string };

type SameFields = 'name' | 'help' | 'topology' | 'options' | 'clients' | 'scripts' | 'library';

export interface EarlierStrategy<P extends PortName = PortName, O = Options> extends Pick<
  CurrentStrategy<P, O>,
  SameFields
> {
  readonly engine: P;
  readonly backend?: never;
  redisKey?(key: string): string;
  readonly standingSuffixes?: readonly string[];
  judge(options: O, topology: Topology): EarlierGuarantees;
  open(engine: BackendClients[P], env: StrategyEnv, options: O): Promise<LockSession>;
}

/** A strategy with `judge` and a complete session. For a new one, use `StrategyDefinition`, which needs less. */
export type LockStrategy<P extends PortName = PortName, O = Options> =
  (StrategyWithJudge<P, O> & { readonly engine?: never }) | EarlierStrategy<P, O>;

export function fromEarlierStrategy(strategy: EarlierStrategy): StrategyWithJudge {
  const { engine, library = 'ioredis', standingSuffixes, ...same } = strategy;
  const prefix = strategy.redisKey?.('');
  return {
    ...same,
    backend: engine === 'library' ? 'redis' : engine,
    ...(engine === 'library' ? { library } : {}),
    redisKeys: {
      ...(prefix === undefined ? {} : { prefix }),
      ...(standingSuffixes === undefined ? {} : { standingSuffixes }),
    },
    // If the user's lock lacks a method, the method stays undefined here. Validation reports that later.
    judge: strategy.judge && ((options, topology) => fromEarlierGuarantees(strategy.judge(options, topology))),
    open:
      strategy.open &&
      ((clients, env, options) =>
        strategy.open(
          engine === 'redis' ? (clients as BackendClients['redis']).map(withBothNames) : clients,
          env,
          options,
        )),
  };
}

function fromEarlierGuarantees(guarantees: EarlierGuarantees): Guarantees {
  return 'claims' in guarantees ? { ...guarantees, claims: currentClaims(guarantees.claims) } : guarantees;
}

type Described = Pick<CurrentStrategy, 'guarantees'>;
export type WithJudge<T> = T & Pick<StrategyWithJudge, 'judge'>;

/** Adds the older name of `guarantees`. It follows a copy of the strategy that overrides `guarantees`. */
export function withJudge<T extends Described>(strategy: T): WithJudge<T> {
  return {
    ...strategy,
    judge(this: Partial<Described> | undefined, options: Options, topology: Topology) {
      return this?.guarantees?.(options, topology) ?? strategy.guarantees(options, topology);
    },
  };
}

/** Prefers `judge`, because an older program can have put a strategy of its own into the catalogue. */
export function withGuarantees<T extends object>(strategy: T): T {
  const { judge } = strategy as Partial<StrategyWithJudge>;
  return judge === undefined ? strategy : { ...strategy, guarantees: judge.bind(strategy) };
}
