export type SimulatedEvent = 'waiter' | 'lock lost' | 'acquire times out' | 'one copy lost' | 'one clock jumps';

/** The values of `event` in JSON. */
export type EventName =
  | SimulatedEvent
  | 'job throws'
  | 'job outlasts the TTL'
  | 'holder crashes'
  | 'connection breaks'
  | 'server restarts'
  | 'server dies'
  | 'server falls silent'
  | 'planned switch'
  | 'network splits'
  | 'servers split'
  | 'replica stays';

/** Identifies a row of the tables. The rows that are not events show the result of a fault. */
export type RowName =
  | EventName
  | 'holder pauses'
  | 'connection ends'
  | 'replica lags'
  | 'bare majority'
  | 'server down'
  | 'synchronous replica';
