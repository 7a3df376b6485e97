/** A worker that connects after a failover, as in a deployment. Its grants are checked, but they are not measured. */
import { omit } from '../../../base/omit.js';
import { controlOf } from '../../record/shared.js';
import closed from '../../worker/load/closed.js';
import type { WorkerReport, WorkerTask } from '../../worker/protocol.js';
import { killWorkers, startWorkers, type StartedWorker } from '../../worker/start-workers.js';
import { WorkerPool } from '../../worker/worker-pool.js';

const leastThinkMs = 40;
/** The pause of its client, in jobs. It leaves the lock to the measured clients for most of the time. */
const thinkJobs = 4;

function lateTask(task: WorkerTask): WorkerTask {
  const { plan } = task;
  const load = { load: closed.name, rateHz: null, thinkMs: Math.max(leastThinkMs, thinkJobs * plan.holdMs) };
  const keyChoice = plan.keyChoice === 'own' ? 'uniform' : plan.keyChoice;
  return { ...task, plan: { ...omit(plan, 'rampToHz'), ...load, keyChoice }, mostContenders: 1, isLate: true };
}

export class LateWorker {
  /** The time of its first grant, on the clock of `nowMs`. */
  grantedMs: number | null = null;
  readonly #task: WorkerTask;
  readonly #started: readonly StartedWorker[];
  #running: WorkerPool | null = null;
  #isStopped = false;

  constructor(
    task: WorkerTask,
    private readonly onIncident: (text: string) => void,
  ) {
    this.#task = lateTask(task);
    this.#started = startWorkers({ ...this.#task.plan, workers: 1 }, task.strategy);
  }

  /** Never rejects, because a client that cannot connect is a result. */
  async connect(): Promise<void> {
    if (this.#isStopped) return;
    const pool = new WorkerPool([this.#task], this.#started, (text) => this.#report(text));
    pool.listen((_, message) => {
      if (message?.kind === 'probed' && message.isGranted) this.grantedMs ??= message.atMs;
    });
    try {
      await pool.ready();
    } catch (error) {
      return this.#report(`the new process could not connect: ${(error as Error).message}`);
    }
    if (this.#isStopped) return;
    const [openNs, closeNs] = controlOf(this.#task.shared).window;
    pool.go([openNs, closeNs]);
    this.#running = pool;
  }

  /** Returns its report, or why that is missing. Empty if it has never connected. */
  async stop(): Promise<(WorkerReport | string)[]> {
    this.#isStopped = true;
    const answers = (await this.#running?.stop()) ?? [];
    const unmeasured = { requests: [], failures: [], nodeFailures: [], errors: {} };
    return answers.map((answer) => (typeof answer === 'string' ? answer : { ...answer, ...unmeasured }));
  }

  kill(): Promise<void> {
    this.#isStopped = true;
    return killWorkers(this.#started);
  }

  #report(text: string): void {
    if (!this.#isStopped) this.onIncident(text);
  }
}
