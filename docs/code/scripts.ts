// After a pause, the key can belong to the next holder. Each script checks the owner in the same step.
export const extendScript = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('pexpire', KEYS[1], ARGV[2])";
export const releaseScript = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";
