// Starts its own Redis servers and sentinels, and makes a short search for mistakes. Then the primary crashes, falls
// silent, and is replaced as planned. Two jobs at once in a failover do not fail the test, because that can happen.
test('the lock works again after each failover', { timeout: 600_000 }, async () => {
  const { openCatalogue, resolvePlan, runBenchmark } = await import('lockbench');
  const options = {
    strategy: './with-lock.ts',
    env: 'REDIS_SENTINELS,REDIS_MASTER_NAME',
    topology: 'sentinel',
    fault: 'failover',
  };
  const { runs } = await runBenchmark(resolvePlan(options, await openCatalogue(options), 1), { out: 'results' });
  const mistakes = runs[0]?.lockTest?.findings.filter(({ isMistake }) => isMistake);
  assert.deepEqual(mistakes, []);
  const outcomes = runs.map(({ failover }) => `${failover?.how}: ${failover?.recovery}`);
  assert.deepEqual(outcomes, ['crash: recovered', 'silent: recovered', 'planned: recovered']);
});
