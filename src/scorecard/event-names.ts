export type StoryEvent = 'waiter' | 'lock lost' | 'acquire times out' | 'one copy lost' | 'one clock jumps';

/** The values of `event` in JSON. */
export type EventName =
  | StoryEvent
  | 'job throws'
  | 'job outlasts the TTL'
  | 'holder crashes'
  | 'connection breaks'
  | 'server restarts'
  | 'server dies'
  | 'server falls silent'
  | 'planned switch'
  | 'network splits'
  | 'servers split';
