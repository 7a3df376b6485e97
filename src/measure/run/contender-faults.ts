/**
 * Pauses or kills a client at a given event, for example when the client gets a lock. Does nothing if the event does
 * not happen within the time limit.
 */
import type { AffectedContender, ContenderAction, FaultContenders, FaultEvent } from '../../contract/index.js';
import { after } from '../../base/clock.js';
import type { FaultTarget, FromWorker, ToWorker } from '../worker/protocol.js';
import type { WorkerPool } from '../worker/worker-pool.js';
import { shuffled } from '../../base/random.js';
import { createTicket, takeTicket, takeWakeUp, wakeUp } from '../worker/ticket.js';

/**
 * Maps each client event to the actions that a fault may apply. A client cannot be killed at `acquire-sent`, because it
 * does not hold the lock yet.
 */
const allowed: Readonly<Record<FaultEvent, readonly ContenderAction['kind'][]>> = {
  'acquire-sent': ['stand-still'],
  granted: ['stand-still', 'crash', 'keep-inside'],
  checked: ['stand-still', 'crash'],
  'extend-sent': ['stand-still', 'crash'],
};

/** Returns a factory for `FaultContenders`, which faults use to stall or kill clients. */
export function contenderFaults(workerPool: WorkerPool): (random: () => number) => FaultContenders {
  const eventFaults = new EventFaults(workerPool);
  return (random) => ({
    async affectAt(event, nth, action, eventTimeoutMs) {
      const reason = whyImpossible(workerPool, event, action);
      if (reason !== null) throw new Error(reason);
      // The worker that is told first has a better chance, so the order is random.
      const workers = shuffled([...workerPool.tasks.keys()], random).filter((worker) => workerPool.works(worker));
      return workers.length === 0 ? null : eventFaults.catch(workers, { event, nth, action }, eventTimeoutMs);
    },
    stepWallClock: (byMs) => eventFaults.changeClocks((id) => ({ kind: 'step-wall-clock', id, byMs })),
    setClockRate: (rate, spared) => eventFaults.changeClocks((id) => ({ kind: 'set-clock-rate', id, rate }), spared),
  });
}

function whyImpossible({ tasks }: WorkerPool, event: FaultEvent, { kind }: ContenderAction): string | null {
  if (!allowed[event].includes(kind)) return `a fault cannot use the action "${kind}" at the event "${event}"`;
  if (kind === 'crash' && tasks[0].plan.isolate !== 'process')
    return 'lockbench cannot kill a worker that is a thread. Use --isolate process';
  return null;
}

type Over = Awaited<AffectedContender['over']>;
type Arm = Extract<ToWorker, { kind: 'arm' }>;
type Trigger = Pick<Arm, 'event' | 'nth' | 'action'>;

class EventFaults {
  #lastId = 0;

  constructor(private readonly workerPool: WorkerPool) {}

  /** Watches all these workers, and resolves with the first client that reaches the event. */
  catch(workers: readonly number[], trigger: Trigger, eventTimeoutMs: number): Promise<AffectedContender | null> {
    const { workerPool } = this;
    const id = (this.#lastId += 1);
    const ticket = createTicket();
    const arm: Arm = { kind: 'arm', id, ticket, ...trigger };
    const watched = new Set(workers);
    const disarm = (): void => watched.forEach((worker) => workerPool.tell(worker, { kind: 'disarm', id }));
    return new Promise((resolve) => {
      const stop = (caught: AffectedContender | null): void => {
        stopTimer();
        stopListening();
        takeTicket(ticket);
        disarm();
        resolve(caught);
      };
      const stopListening = workerPool.listen((worker, message) => {
        if (message !== null && !('id' in message && message.id === id)) return;
        watched.delete(worker);
        if (message?.kind === 'caught') stop(this.#follow(worker, arm, message.hit));
        else if (watched.size === 0) stop(null);
      });
      // If the ticket is gone, a worker has just taken it, and its message is on the way.
      const stopTimer = after(eventTimeoutMs, () => (takeTicket(ticket) ? stop(null) : disarm()));
      for (const worker of workers) workerPool.tell(worker, arm);
    });
  }

  #follow(worker: number, { id, ticket, action }: Arm, hit: FaultTarget): AffectedContender {
    const { workerPool } = this;
    let isStalled = action.kind === 'stand-still';
    if (action.kind === 'stand-still') workerPool.noteStall(worker, hit.atMs + action.ms);
    const over = new Promise<Over>((resolve) => {
      const stopListening = workerPool.listen((from, message) => {
        const outcome = from === worker ? outcomeIn(message, id) : null;
        if (outcome === null) return;
        stopListening();
        if (isStalled) workerPool.noteStall(worker, 0);
        isStalled = false;
        takeWakeUp(ticket);
        resolve(outcome);
      });
    });
    const letGo = (): void => (isStalled ? wakeUp(ticket) : workerPool.tell(worker, { kind: 'let-go', id }));
    return { worker, ...hit, letGo, over };
  }

  /**
   * Asks all running workers except `sparedWorker` to change their clocks. Returns the smallest clock change, in ms,
   * that a worker measured.
   */
  async changeClocks(messageOf: (id: number) => ToWorker, sparedWorker?: number): Promise<number> {
    const { workerPool } = this;
    const moved = await Promise.all(
      workerPool.tasks.map(({ index }) =>
        workerPool.works(index) && index !== sparedWorker ? this.#changeClock(index, messageOf) : Promise.resolve(null),
      ),
    );
    const known = moved.filter((ms) => ms !== null);
    return known.length === 0 ? 0 : known.reduce((least, ms) => (Math.abs(ms) < Math.abs(least) ? ms : least));
  }

  #changeClock(worker: number, messageOf: (id: number) => ToWorker): Promise<number | null> {
    const { workerPool } = this;
    const id = (this.#lastId += 1);
    return new Promise((resolve) => {
      const stopListening = workerPool.listen((from, message) => {
        if (from !== worker || (message !== null && (message.kind !== 'stepped' || message.id !== id))) return;
        stopListening();
        resolve(message === null ? null : message.movedMs);
      });
      workerPool.tell(worker, messageOf(id));
    });
  }
}

/** Returns how a fault on a client has ended. Null if the message is about something else. */
function outcomeIn(message: FromWorker | null, id: number): Over | null {
  if (message === null) return { stoodStillMs: 0, outcome: 'its worker ended' };
  if (message.kind === 'crashed' && message.id === id) return { stoodStillMs: 0, outcome: 'crashed' };
  if (message.kind !== 'over' || message.id !== id) return null;
  return { stoodStillMs: message.stoodStillMs, outcome: message.outcome };
}
