// Starts its own Redis servers and sentinels, and runs a short fault injection to find bugs. Then it tests three
// failovers: a crash, an unresponsive primary and a planned failover. Jobs that overlap during a failover do not fail
// the test, because this design cannot prevent that.
test('the lock works again after each failover', { timeout: 600_000 }, async () => {
  const { openCatalogue, resolvePlan, runBenchmark } = await import('lockbench');
  const options = {
    strategy: './with-lock.ts',
    env: 'REDIS_SENTINELS,REDIS_MASTER_NAME',
    topology: 'sentinel',
    fault: 'failover',
  };
  const { runs } = await runBenchmark(resolvePlan(options, await openCatalogue(options), 1), { out: 'results' });
  const bugs = runs[0]?.lockTest?.findings.filter(({ isMistake }) => isMistake);
  assert.deepEqual(bugs, []);
  const outcomes = runs.map(({ failover }) => `${failover?.how}: ${failover?.recovery}`);
  assert.deepEqual(outcomes, ['crash: recovered', 'silent: recovered', 'planned: recovered']);
});
