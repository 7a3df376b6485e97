/** The conditions of `growth.ts` that need only one client: a full database, many lock names, and a slow server. */
import { shownNames } from '../../../base/outside-data.js';
import { hashOf } from '../../test-cases/recorder.js';
import { kindOf } from '../command-kinds.js';
import type { Client, CostStage, JobTimes, Sent } from './cost-stage.js';
import { heapGrowth, keptBytes } from './growing-heap.js';
import { commandsIn, usualCause, type Reading, type Readings } from './readings.js';

/** Time for commands that are still on their way, because a lock need not await its release. */
const settleMs = 20;
const [measuredJobs, mostMeasuredJobs] = [4, 100];
const [fastUs, mostMeasuredUs] = [700, 1e6];
/** The count of one job stops here. A SCAN in steps of ten needs 10,000 commands. */
const mostCommands = 2000;
const mostCommandsForNames = 40_000;

async function job(stage: CostStage, client: Client, name: string): Promise<JobTimes & { sent: readonly Sent[] }> {
  const from = stage.sent.length;
  const times = await stage.job(client, { name, jobMs: 2 });
  await stage.sleep(settleMs);
  return { ...times, sent: commandsIn(stage.sent.slice(from)) };
}

/** Starts a client whose scripts are loaded and whose connections are open. */
async function warmClient(stage: CostStage): Promise<Client> {
  const client = await stage.start();
  for (const name of ['first', 'second']) await job(stage, client, name);
  return client;
}

const fill = `local batch = {}
for i = 1, tonumber(ARGV[1]) do
  batch[#batch + 1] = 'other:' .. i batch[#batch + 1] = 'x'
  if #batch == 2000 then redis.call('mset', unpack(batch)) batch = {} end
end
return 0`;

export async function otherKeys(stage: CostStage, size: number): Promise<Readings> {
  const client = await warmClient(stage);
  for (const { server } of stage.servers) server.pauseExpiry();
  for (const server of stage.servers) server.evaluate(fill, String(size));
  const jobs: (readonly Sent[])[] = [];
  const serverUs = (sent: readonly Sent[]): number => sent.reduce((us, one) => us + (one.serverUs ?? 0), 0);
  // On a busy machine, several jobs in a row can wait for a core. So slow jobs are repeated, within a limit.
  const isOpen = (): boolean =>
    jobs.length < mostMeasuredJobs &&
    serverUs(jobs.flat()) < mostMeasuredUs &&
    jobs.every((sent) => serverUs(sent) > fastUs * stage.servers.length);
  for (let at = 0; at < measuredJobs || isOpen(); at += 1) {
    const from = stage.sent.length;
    const isWhole = await stage.within(mostCommands, job(stage, client, `job-${at}`));
    const sent = commandsIn(stage.sent.slice(from));
    if (!isWhole)
      return { 'growth.keys.commands': { value: mostCommands, isAtLeast: true, cause: usualCause('sends', sent) } };
    jobs.push(sent);
  }
  // Other programs can only add time, so the fastest job is the most exact one.
  const [fastest] = jobs.toSorted((a, b) => serverUs(a) - serverUs(b));
  const slowest = fastest.toSorted((a, b) => serverUs([b]) - serverUs([a])).slice(0, 1);
  return {
    'growth.keys.commands': {
      value: jobs.slice(0, measuredJobs).flat().length / measuredJobs,
      cause: usualCause('sends', jobs.flat()),
    },
    'growth.keys.serverTime': { value: serverUs(fastest) / stage.servers.length, cause: usualCause('sends', slowest) },
  };
}

/**
 * Counts the keys without an expiry within an hour, with each entry of a collection. With the argument `counters`,
 * counts only numbers above 1, and otherwise all the rest.
 */
const countLasting = `local lengths = { list = 'llen', set = 'scard', zset = 'zcard', stream = 'xlen' }
local counts = { counters = 0, others = 0 }
local function add(value) local kind = (tonumber(value) or 0) > 1 and 'counters' or 'others' counts[kind] = counts[kind] + 1 end
for _, key in ipairs(redis.call('keys', '*')) do
  local ms, kind = redis.call('pttl', key), redis.call('type', key).ok
  if ms == -1 or ms > 3600000 then
    if kind == 'string' then add(redis.call('get', key))
    elseif kind == 'hash' then for _, value in ipairs(redis.call('hvals', key)) do add(value) end
    else counts.others = counts.others + (lengths[kind] and redis.call(lengths[kind], key) or 1) end
  end
end
return counts[ARGV[1]]`;

/** The last jobs name their lines. Tracing all of them would take too long. */
const tracedJobs = 3;

export async function lockNames(stage: CostStage, size: number): Promise<Readings> {
  const { isTraced, servers } = stage;
  const client = await warmClient(stage);
  for (const { server } of servers) server.pauseExpiry();
  const lasting = (kind: string): number => Math.max(...servers.map((server) => server.evaluate(countLasting, kind)));
  let [commands, connections] = [0, 0];
  const useNames = async (from: number, until: number): Promise<void> => {
    stage.forgetRecords();
    for (let at = from; at < until && commands < mostCommandsForNames * servers.length; at += 1) {
      stage.isTraced = isTraced && at >= size - tracedJobs;
      const { sent } = await job(stage, client, `name-${at}`);
      commands += sent.length;
    }
    connections += stage.sent.length - commandsIn(stage.sent).length;
  };
  const look = (): readonly number[] => [lasting('others') + lasting('counters'), servers[0].server.scriptCount];
  const before = look();
  // The first jobs fill the heap with optimised code.
  await useNames(0, size / 4);
  const quarterBytes = keptBytes(stage);
  await useNames(size / 4, (5 * size) / 8);
  const [halfway, halfwayBytes] = [look(), keptBytes(stage)];
  await useNames((5 * size) / 8, size);
  const traced = commandsIn(stage.sent).filter(({ origin }) => origin !== null);
  const [after, afterBytes] = [look(), keptBytes(stage)];
  const [dataGrowth, scripts] = after.map((count, at): Reading => ({
    value: count - before[at],
    isBounded: count - halfway[at] < size / 10,
  }));
  const steps = [halfwayBytes - quarterBytes, afterBytes - halfwayBytes];
  // The simulation keeps each script and connection too, so its own heap grows with them.
  const showsHeap = Math.max(scripts.value, connections) <= size / 10;
  // A counter differs from other data that stays, because a second job with the same name raises it.
  const oddKey = dataGrowth.value > size / 2 ? await secondJobs() : undefined;
  async function secondJobs(): Promise<string | undefined> {
    await useNames(0, size);
    return servers[0]
      .keys()
      .find(({ name, expiresInMs }) => name.includes('name-0') && (expiresInMs ?? Infinity) > 3.6e6)?.name;
  }
  const counters = Math.min(dataGrowth.value, lasting('counters'));
  const cause =
    leftBy(traced, oddKey?.replace('name-0', `name-${size - 1}`), `name-${size - 1}`) ??
    filledBy(stage, traced, dataGrowth.value);
  const firstBytes = size < 100 ? 0 : (8 / 3) * Math.min(...steps);
  const heap = showsHeap ? await heapGrowth(stage, firstBytes, (name) => job(stage, client, name)) : undefined;
  return {
    'growth.names.keys': { ...dataGrowth, value: dataGrowth.value - counters, cause },
    'growth.names.counters': { ...dataGrowth, value: counters, cause },
    'growth.names.scripts': { ...scripts, cause: usualCause('loads', withNewScripts(traced)) },
    ...(heap && { 'growth.names.heap': heap }),
  };
}

/** Blames the last command that names a key. Without one, names only the key. */
function leftBy(traced: readonly Sent[], key: string | undefined, name: string): Reading['cause'] {
  if (key === undefined) return undefined;
  const cause = usualCause('leaves', [traced.findLast(({ words }) => words!.includes(key))]);
  return {
    how: 'leaves',
    origin: null,
    ...cause,
    keys: shownNames([key], { names: RegExp.escape(name), label: 'NAME' }),
  };
}

const countEntries = `local lengths = { list = 'llen', set = 'scard', zset = 'zcard', hash = 'hlen', stream = 'xlen' }
local length, ms = lengths[redis.call('type', ARGV[1]).ok], redis.call('pttl', ARGV[1])
return length and (ms == -1 or ms > 3600000) and redis.call(length, ARGV[1]) or 0`;
const mayAddEntries = /^([szx]add|[lr]push|hm?set|[hz]incrby|eval|fcall)/i;

/** Names the collection that holds most of the entries that stay. Blames a line only if no other can have added them. */
function filledBy({ servers: [server] }: CostStage, traced: readonly Sent[], entries: number): Reading['cause'] {
  if (entries <= 0) return undefined;
  const key = server.keys().find(({ name }) => server.evaluate(countEntries, name) > entries / 2)?.name;
  if (key === undefined) return undefined;
  const writes = traced.filter(({ words }) => words !== null && words.includes(key) && mayAddEntries.test(words[0]));
  const places = new Set(writes.map(({ origin }) => `${origin?.file}:${origin?.line}`));
  return { how: 'fills', origin: null, ...(places.size === 1 && usualCause('fills', writes)), keys: shownNames([key]) };
}

/** Returns the commands whose script no other one of them has. */
function withNewScripts(sent: readonly Sent[]): readonly Sent[] {
  const hashes = sent.map(({ words }) => {
    const { hasScriptText, managesScripts } = kindOf(words!);
    return hasScriptText || managesScripts ? hashOf(words![hasScriptText ? 1 : 2] ?? '') : null;
  });
  return sent.filter((_, at) => hashes[at] !== null && hashes.indexOf(hashes[at]) === hashes.lastIndexOf(hashes[at]));
}

/** The first server is the slow one, because a lock that asks the servers in turn cannot avoid it. */
export async function slowServer(stage: CostStage, roundTripMs: number): Promise<Readings> {
  if (stage.setup.facts.mayBeDown === 0) return {};
  const client = await warmClient(stage);
  stage.servers[0].delays = { usualMs: [roundTripMs / 2, roundTripMs / 2], slowShare: 0, slowMs: [0, 0] };
  const { askedMs, enteredMs, leftMs, returnedMs, sent } = await job(stage, client, 'slow');
  const awaited = (fromMs: number): Reading['cause'] => usualCause('awaits', [sent.find(({ atMs }) => atMs > fromMs)]);
  return {
    'growth.slowServer.acquire': { value: 1000 * (enteredMs - askedMs), cause: awaited(askedMs) },
    'growth.slowServer.release': { value: 1000 * (returnedMs - leftMs), cause: awaited(leftMs) },
  };
}
