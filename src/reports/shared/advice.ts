/** Advice that several reports give. Each text includes the condition without which following it can lose data. */

/** Checking only writes loses an update: the old holder can write between the next holder's read and its write. */
export const fencingAdvice =
  'To protect the data, your storage must record and check a fencing token on reads and writes.';

/** A promoted asynchronous replica can lack the newest leases, and then issues their tokens again. */
export const postgresCondition = "the lock's database must not fail over to an asynchronous replica";
