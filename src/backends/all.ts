/** One line for each backend. The exported name is the name of the backend, and of its option for addresses. */
export { default as etcd } from './etcd/etcd.js';
export { default as postgres } from './postgres/postgres.js';
export { default as redis } from './redis/redis.js';
export { default as zookeeper } from './zookeeper/zookeeper.js';
