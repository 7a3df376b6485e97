/** Tests a ZooKeeper with the sample configuration, which differs from that of the servers that lockbench starts. */
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bench, removeTempFolders } from '../../cli/testing.js';
import type { Result } from '../../contract/index.js';
import { changedServers, type PrivateServers } from '../../servers/private.testing.js';
import { zookeeperServers } from './zookeeper-servers.js';
import { connectFrame, FrameReader, noIdentity, readHead, requestFrame, type Op } from './zookeeper-wire.js';
import { runsZookeeper, skipped, zookeeper } from './zookeeper.testing.js';
import { benchUntilHit } from '../../faults/missed.testing.js';

const permissions = { read: 1, create: 4, delete: 8, admin: 16 };

/** Sets the permissions of all clients on the root node. The client of lockbench has no request for this. */
async function allowOnRoot(port: number, allowed: number): Promise<void> {
  const int = (value: number): Buffer => Buffer.from(Int32Array.of(value).buffer).reverse();
  const text = (value: string): Buffer => Buffer.concat([int(value.length), Buffer.from(value)]);
  const fields = [text('/'), int(1), int(allowed | permissions.admin), text('world'), text('anyone'), int(-1)];
  const setAcl = 7 as Op;
  const socket = connect(port, '127.0.0.1');
  socket.write(connectFrame(noIdentity, Buffer.alloc(8), 4_000));
  const reader = new FrameReader();
  const frames: Buffer[] = [];
  for await (const chunk of socket) {
    frames.push(...reader.push(chunk as Buffer));
    if (frames.length === 2) break;
    if (frames.length === 1) socket.write(requestFrame(1, setAcl, Buffer.concat(fields)));
  }
  expect(readHead(frames[1]!).error).toBe(0);
}

describe.skipIf(!runsZookeeper)(`a stock ZooKeeper${skipped}`, { timeout: 120_000 }, () => {
  let own: PrivateServers;
  beforeAll(async () => {
    own = await changedServers(zookeeperServers, { kind: 'cluster', nodes: 1, replicas: 0 }, (program) => ({
      ...program,
      async prepare(place) {
        await program.prepare?.(place);
        const file = join(place.folder, 'zoo.cfg');
        const kept = readFileSync(file, 'utf8').replaceAll(/^(tickTime|m..SessionTimeout|4lw).*\n/gm, '');
        // lockbench needs `envi` to recognise a server that it has started.
        writeFileSync(file, `${kept}tickTime=2000\n4lw.commands.whitelist=envi\n`);
      },
    }));
  }, 60_000);
  afterAll(async () => {
    await own.close();
    removeTempFolders();
  });

  const run = (options: string): ReturnType<typeof bench>['ended'] => {
    const servers = `--nodes 1 --zookeeper 127.0.0.1:${own.servers.endpoints[0]!.port}`;
    return benchUntilHit(`--strategy zookeeper ${servers} --warmup 0 --format json ${options}`.split(' '));
  };

  it('is evaluated by the session that it grants, and not by the TTL', { tags: ['long'] }, async () => {
    expect([400, 5_000, 60_000].map((ttlMs) => own.servers.leaseFor(ttlMs))).toEqual([
      { grantedMs: 4_000, longestMs: 6_000 },
      { grantedMs: 5_000, longestMs: 7_000 },
      { grantedMs: 40_000, longestMs: 42_000 },
    ]);
    // The crash blocks the lock for the rest of the run. So it waits until each client of its worker has held the lock.
    const { code, out, err } = await run('--ttl 400ms --fault crash-holder@granted#8 --duration 3s');
    expect(code, err).toBe(0);
    const { runs, warnings } = JSON.parse(out) as Result;
    expect(warnings).toContainEqual(expect.stringContaining('grant a lease of 4s instead of --ttl 400ms'));
    expect(runs[0].verdicts.find(({ check }) => check === 'deadlock-freedom')).toMatchObject({
      verdict: 'undecided',
      evidence: [{ what: 'run-ms', expected: 7_500 }],
    });
    expect(await own.servers.controls[0]!.call('CHILDREN', '/')).toEqual(['zookeeper']);
  });

  it('is refused before the run if it does not allow a request that the lock needs', async () => {
    const endpoint = own.servers.endpoints[0]!;
    const claims = { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 };
    const clients = { strategies: [{ backend: 'zookeeper', label: '', claims } as const], workers: 1, contenders: 1 };
    await allowOnRoot(endpoint.port, permissions.read | permissions.create);
    await expect(zookeeper(1, { external: { zookeeper: [endpoint] }, clients })).rejects.toThrow('delete nodes');
    await allowOnRoot(endpoint.port, permissions.read);
    const { code, err } = await run('--duration 500ms');
    expect([code, err]).toEqual([3, expect.stringContaining('does not let lockbench create nodes under /')]);
  });
});
