/**
 * Lists the supported kinds of server (backends). Each export name is also a command-line option: for example, `--etcd`
 * takes the addresses of etcd servers.
 */
export { default as etcd } from './etcd/etcd.js';
export { default as postgres } from './postgres/postgres.js';
export { default as redis } from './redis/redis.js';
export { default as zookeeper } from './zookeeper/zookeeper.js';
