import { Bench } from 'tinybench';

const timeMs = 400;

/** Operations are measured in groups of 1000, because reading the clock takes longer than a single fast operation. */
export const batch = 1000;

/**
 * Runs several benchmarks and prints a table. Returns the median time of one operation in ns, for each benchmark.
 * @param each Number of operations in one call of a benchmark function
 */
export async function group(
  title: string,
  each: number,
  fill: (bench: Bench) => void | Promise<void>,
): Promise<number[]> {
  const bench = new Bench({ time: timeMs, warmupTime: timeMs / 4 });
  await fill(bench);
  await bench.run();
  process.stdout.write(`\n${title}\n`);
  const mediansNs: number[] = [];
  for (const { name, result } of bench.tasks) {
    if (result.state !== 'completed') throw new Error(`${name}: ${result.state}`);
    const medianNs = (result.latency.p50 * 1e6) / each;
    mediansNs.push(medianNs);
    const ratio = (medianNs / mediansNs[0]).toFixed(2);
    const text = medianNs.toFixed(medianNs < 100 ? 1 : 0);
    process.stdout.write(
      `  ${name.padEnd(44)} ${text.padStart(10)} ns  ${ratio.padStart(7)}x  n=${result.latency.samplesCount}\n`,
    );
  }
  return mediansNs;
}
