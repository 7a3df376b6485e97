// Measures locks on a given Redis server: node run.mjs PORT FILE...
import { exitCodes, latencyNames, LockbenchError, openCatalogue, resolvePlan, runBenchmark } from 'lockbench';

const [port, ...files] = process.argv.slice(2);
const catalogue = await openCatalogue(files);
const raw = {
  strategy: files.join(','),
  keys: '1',
  contenders: '2',
  workers: '2',
  duration: '400ms',
  warmup: '100ms',
  hold: '0',
  think: '1ms',
  retry: 'fixed:1ms',
  'extend-every': '1ms',
  threshold: 'violations==0\ngrants>0',
};
const plan = resolvePlan(raw, catalogue, [{ host: '127.0.0.1', port: Number(port), tls: false }], 42);
const seen = { phases: 0, ticks: 0, notes: [] };
const observer = {
  phase: () => (seen.phases += 1),
  tick: () => (seen.ticks += 1),
  note: (text) => seen.notes.push(text),
};
const result = await runBenchmark(plan, { out: 'results', observer, control: false });
let refusal = null;
try {
  resolvePlan({ strategy: 'no-such-lock' }, catalogue, [], 42);
} catch (error) {
  refusal = [error instanceof LockbenchError, error.code, exitCodes.usage];
}
console.log(
  JSON.stringify({
    engines:
      catalogue.strategies.filter(({ engine }) => typeof engine === 'string').length === catalogue.strategies.length,
    files: [...catalogue.files.keys()],
    plan: {
      seed: plan.seed,
      servers: plan.servers,
      external: plan.external,
      addresses: plan.addresses,
      engines: plan.strategies.map(({ engine }) => engine),
    },
    observed: seen.phases > 0 && seen.ticks >= 0,
    exitCode: result.exitCode,
    seed: result.seed,
    runs: result.runs.map((run) => ({
      strategy: run.strategy,
      engine: run.engine,
      hasGrants: run.grants > 0,
      latencies: latencyNames.filter((name) => run.latencyUs[name] !== undefined || name === 'wait').length,
      failed: run.verdicts.filter(({ verdict }) => verdict === 'fail').map(({ check }) => check),
      upperBounds: run.verdicts.some(({ upperBound }) => upperBound > 0 && upperBound < 1),
      evidence: run.verdicts.every(({ evidence }) => evidence.every((text) => typeof text === 'string')),
      thresholds: run.thresholds.map(({ text, ok }) => `${text}: ${ok}`),
    })),
    refusal,
  }),
);
