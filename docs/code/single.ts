// A lock on one Redis, for work that should not be done twice. It can be lost if Redis restarts or a replica takes over.
import { connect } from './ioredis.js';
import { extendScript, releaseScript } from './scripts.js';

const redis = connect(process.env.REDIS_URL ?? 'redis://localhost:6379');

export const store = {
  take: async (name: string, owner: string, ttlMs: number) => ((await redis.setIfFree(name, owner, ttlMs)) ? {} : null),
  extend: (name: string, owner: string, ttlMs: number) => redis.run(extendScript, name, owner, String(ttlMs)),
  release: (name: string, owner: string) => redis.run(releaseScript, name, owner),
  isPermanent: (error: unknown) => /WRONGPASS|NOAUTH/.test(String(error)),
  close: () => redis.close(),
};
