/**
 * Lists the supported kinds of server (backends). The exported name is also the name of the command-line option for the
 * addresses of such servers, as in `--etcd`.
 */
export { default as etcd } from './etcd/etcd.js';
export { default as postgres } from './postgres/postgres.js';
export { default as redis } from './redis/redis.js';
export { default as zookeeper } from './zookeeper/zookeeper.js';
