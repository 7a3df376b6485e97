/** Advice that several reports give. Each text includes the condition without which following it can lose data. */
import { documentPath } from '../../base/documents.js';

/**
 * Checking only writes loses an update: the old holder can write between the next holder's read and its write. A check
 * that is separate from its operation fails too, because the client can stall between the two.
 */
export const fencingAdvice =
  'To protect the data, your storage must record and check a fencing token atomically with each read and write.';

/** A database that loses its newest commits forgets leases and unique keys, and issues fencing tokens again. */
export const postgresCondition = 'every acknowledged commit must survive a crash or a failover';

/** Returns the place in the manual that says which settings of PostgreSQL meet `postgresCondition`. */
export const postgresConditionDocs = (): string => documentPath('durability.md');
