export type OptionValue = string | number | boolean;

interface Field<T extends OptionValue> {
  readonly default: T;
  readonly help: string;
}

export interface IntegerField extends Field<number> {
  readonly kind: 'integer';
  readonly min: number;
  readonly max: number;
}
export interface NumberField extends Field<number> {
  readonly kind: 'number';
  readonly min: number;
  readonly max: number;
}
/** An option whose value is a duration in ms. Users write a unit, such as `20ms` or `10s`. */
export interface DurationField extends Field<number> {
  readonly kind: 'duration';
  readonly minMs: number;
  readonly maxMs: number;
  /** For a timeout: with `--zones`, its default is at least this many round trips to the farthest zone. */
  readonly roundTrips?: number;
}
export interface BooleanField extends Field<boolean> {
  readonly kind: 'boolean';
}
/** An option whose value is one of the words in `choices`. The optional range `integers` also allows numbers. */
export interface ChoiceField<T extends string = string> extends Field<T> {
  readonly kind: 'choice';
  readonly choices: readonly T[];
  readonly integers?: { readonly min: number; readonly max: number };
}

export type OptionField = IntegerField | NumberField | DurationField | BooleanField | ChoiceField;
export type Options = Readonly<Record<string, OptionValue>>;
export type OptionSpec<O> = { readonly [K in keyof O]: OptionField };

/** An option with several values, such as `--contenders 1,16,64`. The benchmark runs with each of the values. */
export interface VariedOption {
  readonly name: string;
  readonly values: readonly string[];
}

/** One combination of values in a parameter sweep, such as `{ contenders: '16', ttl: '2s' }`. */
export type Settings = Readonly<Record<string, string>>;
