import { expect, it } from 'vitest';
import { currentPermission, startupWords, withPermission } from './permission.js';

it('allows other servers only while every running call of the API allows them', async () => {
  const seen: boolean[] = [];
  const look = async (): Promise<void> => void seen.push((await Promise.resolve(currentPermission())).allowsAll);
  await look();
  await withPermission({ allowOtherServers: true }, async () => {
    await look();
    await withPermission({}, look);
    await look();
  });
  await withPermission({}, () => withPermission({ allowOtherServers: true }, look));
  await look();
  expect(seen).toEqual([false, true, false, true, false, false]);
});

it('repeats the permission for startup writes in printed commands', async () => {
  const words = await withPermission({ allowStartupWrites: true }, () => Promise.resolve(startupWords()));
  expect([words, startupWords()]).toEqual([['--allow-startup-writes'], []]);
});

it('allows programs apart from other servers', async () => {
  const seen = await withPermission({ allowPrograms: true }, () => Promise.resolve(currentPermission()));
  expect([seen.allowsPrograms, seen.allowsAll, currentPermission().allowsPrograms]).toEqual([true, false, false]);
});
