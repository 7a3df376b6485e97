/**
 * Pauses or kills a client at a given event, for example when the client gets a lock. Does nothing if the event does
 * not happen within the time limit.
 */
import type { AffectedContender, ContenderAction, FaultContenders, FaultEvent } from '../../contract/index.js';
import { after } from '../../base/clock.js';
import type { FromWorker, ToWorker } from '../worker/protocol.js';
import type { WorkerPool } from '../worker/worker-pool.js';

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

/**
 * Returns a factory for `FaultContenders`, which faults use to pause or kill clients. Workers are chosen round-robin,
 * starting at a random worker.
 */
export function contenderFaults(workerPool: WorkerPool): (random: () => number) => FaultContenders {
  const eventFaults = new EventFaults(workerPool);
  return (random) => contendersFor(workerPool, eventFaults, Math.floor(random() * workerPool.tasks.length));
}

function contendersFor(workerPool: WorkerPool, eventFaults: EventFaults, first: number): FaultContenders {
  let turns = 0;
  return {
    affectAt: (event, nth, action, eventTimeoutMs) => {
      const reason = whyImpossible(workerPool, event, action);
      if (reason !== null) return Promise.reject(new Error(reason));
      const worker = nextRunning(workerPool, first + turns);
      turns += 1;
      return worker === null ? Promise.resolve(null) : eventFaults.catch(worker, event, nth, action, eventTimeoutMs);
    },
    stepWallClock: (byMs) => eventFaults.changeClocks((id) => ({ kind: 'step-wall-clock', id, byMs })),
    setClockRate: (rate) => eventFaults.changeClocks((id) => ({ kind: 'set-clock-rate', id, rate })),
  };
}

function whyImpossible({ tasks }: WorkerPool, event: FaultEvent, { kind }: ContenderAction): string | null {
  if (!allowed[event].includes(kind)) return `a fault cannot use the action "${kind}" at the event "${event}"`;
  if (kind === 'crash' && tasks[0].plan.isolate !== 'process')
    return 'lockbench cannot kill a worker that is a thread. Use --isolate process';
  return null;
}

function nextRunning(workerPool: WorkerPool, wanted: number): number | null {
  const count = workerPool.tasks.length;
  for (let i = 0; i < count; i += 1) if (workerPool.works((wanted + i) % count)) return (wanted + i) % count;
  return null;
}

type Over = Awaited<AffectedContender['over']>;

class EventFaults {
  #lastId = 0;

  constructor(private readonly workerPool: WorkerPool) {}

  catch(
    worker: number,
    event: FaultEvent,
    nth: number,
    action: ContenderAction,
    eventTimeoutMs: number,
  ): Promise<AffectedContender | null> {
    const { workerPool } = this;
    const id = (this.#lastId += 1);
    return new Promise((resolve) => {
      let resolveOver!: (over: Over) => void;
      const over = new Promise<Over>((done) => (resolveOver = done));
      const finish = (outcome: Over): void => {
        stopTimer();
        stopListening();
        resolve(null);
        resolveOver(outcome);
      };
      const onMessage = (message: FromWorker | null): void => {
        if (message === null) finish({ stoodStillMs: 0, outcome: 'its worker ended' });
        else if (!('id' in message) || message.id !== id) return;
        else if (message.kind === 'caught') {
          stopTimer();
          const letGo = (): void => workerPool.tell(worker, { kind: 'let-go', id });
          resolve({ worker, ...message.hit, letGo, over });
        } else if (message.kind === 'crashed') finish({ stoodStillMs: 0, outcome: 'crashed' });
        else if (message.kind === 'over') finish({ stoodStillMs: message.stoodStillMs, outcome: message.outcome });
        else if (message.kind === 'disarmed') finish({ stoodStillMs: 0, outcome: 'disarmed' });
      };
      const stopListening = workerPool.listen((from, message) => {
        if (from === worker) onMessage(message);
      });
      const stopTimer = after(eventTimeoutMs, () => workerPool.tell(worker, { kind: 'disarm', id }));
      workerPool.tell(worker, { kind: 'arm', id, event, nth, action });
    });
  }

  /**
   * Asks all running workers to change their clocks. Returns the smallest clock change, in ms, that a worker measured.
   */
  async changeClocks(messageOf: (id: number) => ToWorker): Promise<number> {
    const { workerPool } = this;
    const moved = await Promise.all(
      workerPool.tasks.map(({ index }) =>
        workerPool.works(index) ? this.#changeClock(index, messageOf) : Promise.resolve(null),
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
