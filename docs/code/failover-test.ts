// Starts its own Redis servers and sentinels. The primary crashes, falls silent, or is replaced as planned.
// Fails if a process does not get locks again. Two jobs at once do not fail it, because a failover can cause that.
for (const how of ['crash', 'silent', 'planned'])
  test(`the lock works again after a failover: ${how}`, { timeout: 600_000 }, async () => {
    const { openCatalogue, resolvePlan, runBenchmark } = await import('lockbench');
    const options = {
      strategy: './with-lock.ts',
      env: 'REDIS_SENTINELS,REDIS_MASTER_NAME',
      topology: 'sentinel',
      fault: `failover,how=${how}`,
      threshold: 'outage<60s',
    };
    const { runs } = await runBenchmark(resolvePlan(options, await openCatalogue(options), 1), { out: 'results' });
    assert.equal(runs[0]?.thresholds[0]?.ok, true, 'no recovery was seen: read the newest report in results/');
  });
