/** Compares the CPU time of the client for one job: first alone, and then while the client holds many other locks. */
import type { CpuChange } from '../../../contract/probes.js';
import type { RealSetup } from '../../../verify/real-time/real-runner.js';
import { reasonOf, withClients, type Client } from './client.js';
import { measuredTurns, smallestChange, takeTurns, warmupTurns, whereItWent, type Measured } from './cpu-turns.js';
import { heldCpuChange, measureHeld, type HeldReading } from './held-cpu.js';
import { cpuVerdictOf, type Pair } from './verdicts.js';
import type { AgainstDocument } from '../against-document.js';

const short = { warmupMs: 0, ms: 800 };
/** A timeout for each command shows its whole cost only when the first timers have ended, often after 5 s. */
const long = { warmupMs: 5500, ms: 3000 };

export interface CpuPlan {
  /** The factor that accepted costs explain. */
  readonly allowance: number;
  readonly isAccepted: boolean;
  /** False if a version is already known to hold only a few locks at the same time. */
  readonly mayHoldMany: boolean;
}

async function measureIn(clients: readonly Client[], { warmupMs, ms }: typeof short): Promise<Measured> {
  await takeTurns(clients, warmupTurns, warmupMs);
  return takeTurns(clients, measuredTurns, ms);
}

async function cpuChange(setups: Pair<RealSetup>, first: Measured, plan: CpuPlan): Promise<CpuChange> {
  const { allowance, isAccepted } = plan;
  const alone = ({ us }: Measured): CpuChange['verdict'] => cpuVerdictOf([us], allowance);
  const measureLong = (): Promise<Measured> => withClients(setups, {}, (...clients) => measureIn(clients, long));
  const all = [first];
  if (alone(first) !== 'same') {
    all.push(await measureLong());
    // Only a second long measurement can confirm a doubling that the short one has not seen.
    if (alone(all[1]) === 'worse' && alone(first) === 'higher') all[0] = await measureLong();
  }
  const verdict = cpuVerdictOf(
    all.map(({ us }) => us),
    allowance,
  );
  const smaller = smallestChange(all);
  const grown = verdict === 'worse' || verdict === 'higher' ? await whereItWent(setups, smaller) : [];
  return { baseline: smaller.us[0], candidate: smaller.us[1], verdict, grown, isAccepted };
}

export async function cpuChanges(
  setups: Pair<RealSetup>,
  plan: CpuPlan,
): Promise<Pick<AgainstDocument, 'cpu' | 'heldCpu'>> {
  const { allowance, isAccepted, mayHoldMany } = plan;
  let held: HeldReading | undefined;
  let cpu: CpuChange;
  try {
    const first = await withClients(setups, {}, async (...clients) => {
      const measured = await measureIn(clients, short);
      // Reusing the warm processes saves seconds. Their locks stay on the servers, so no confirmation may follow.
      if (mayHoldMany && cpuVerdictOf([measured.us], allowance) === 'same') held = await measureHeld(clients);
      return measured;
    });
    cpu = await cpuChange(setups, first, plan);
  } catch (error) {
    return {
      cpu: { baseline: null, candidate: null, verdict: 'unknown', why: reasonOf(error), grown: [], isAccepted },
    };
  }
  if (cpu.verdict === 'worse') return { cpu };
  return { cpu, heldCpu: mayHoldMany ? await heldCpuChange(setups, plan, held) : null };
}
