// Measures locks on a given Redis server: node run.mjs PORT FILE...
import { latencyNames, openCatalogue, resolvePlan, runBenchmark } from 'lockbench';

const [port, ...files] = process.argv.slice(2);
const raw = {
  strategy: files,
  keys: 1,
  contenders: 2,
  workers: 1,
  duration: '400ms',
  warmup: '100ms',
  hold: 0,
  think: '1ms',
  retry: 'fixed:1ms',
  threshold: ['violations==0', 'grants>0'],
};
const catalogue = await openCatalogue(raw);
const plan = resolvePlan(raw, catalogue, 42, { redis: [{ host: '127.0.0.1', port: Number(port), tls: false }] });
let phases = 0;
const observer = { phase: () => (phases += 1), tick() {}, event() {}, note() {} };
const result = await runBenchmark(plan, { out: 'results', observer, control: false });
console.log(
  JSON.stringify({
    files: [...catalogue.files.keys()],
    plan: {
      seed: plan.seed,
      servers: plan.servers,
      external: plan.external,
      backends: plan.strategies.map(({ backend }) => backend),
    },
    observed: phases > 0,
    exitCode: result.exitCode,
    runs: result.runs.map((run) => ({
      strategy: run.strategy,
      backend: run.backend,
      hasGrants: run.grants > 0,
      latencies: latencyNames.filter((name) => run.latencyUs[name] !== undefined || name === 'wait').length,
      thresholds: run.thresholds.map(({ text, ok }) => `${text}: ${ok}`),
    })),
  }),
);
