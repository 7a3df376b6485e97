import { startServer, type ServerOptions, type ServerProcess } from '../../servers/server-process.js';
import { giveToServerUser, reachableBinary } from '../../servers/server-user.js';
import { findRedis, type RedisBinary } from './redis-binary.js';
import { redisProgram, type RedisOptions } from './redis-process.js';

export interface StartOptions extends ServerOptions, Partial<RedisOptions> {
  readonly binary?: RedisBinary;
}

export async function startRedis(options: StartOptions): Promise<ServerProcess> {
  const found = options.binary ?? findRedis();
  if (found === null) throw new Error('these tests need a redis-server');
  const binary = await reachableBinary(found, giveToServerUser(options.dir), options.dir);
  return startServer(redisProgram(binary, { persistence: 'none', ...options }), options);
}
