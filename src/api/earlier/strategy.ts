/**
 * Converts locks that were written for earlier versions to the current interface. The old format has a field `engine`
 * instead of `backend`, and differs in a few other fields.
 */
import type {
  BackendClients,
  Claims,
  Judgement,
  LockSession,
  LockStrategy as CurrentStrategy,
  Options,
  PortName,
  StrategyEnv,
  Topology,
  TtlRules,
} from '../../contract/index.js';
import { currentClaims } from '../../base/earlier-names.js';
import { withBothNames } from './redis-node.js';

type EarlierJudgement =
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
  judge(options: O, topology: Topology): EarlierJudgement;
  open(engine: BackendClients[P], env: StrategyEnv, options: O): Promise<LockSession>;
}

export type LockStrategy<P extends PortName = PortName, O = Options> =
  (CurrentStrategy<P, O> & { readonly engine?: never }) | EarlierStrategy<P, O>;

export function fromEarlierStrategy(strategy: EarlierStrategy): CurrentStrategy {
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
    // If the user's lock lacks a method, the method stays undefined here. Validation reports the mistake later.
    judge: strategy.judge && ((options, topology) => fromEarlierJudgement(strategy.judge(options, topology))),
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

function fromEarlierJudgement(judgement: EarlierJudgement): Judgement {
  return 'claims' in judgement ? { ...judgement, claims: currentClaims(judgement.claims) } : judgement;
}
