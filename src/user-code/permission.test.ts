import { expect, it } from 'vitest';
import { currentPermission, withPermission } from './permission.js';

it('allows other servers only while every running call of the API allows them', async () => {
  const seen: boolean[] = [];
  const look = async (): Promise<void> => void seen.push((await Promise.resolve(currentPermission())).allowsAll);
  await look();
  await withPermission(true, async () => {
    await look();
    await withPermission(false, look);
    await look();
  });
  await withPermission(false, () => withPermission(true, look));
  await look();
  expect(seen).toEqual([false, true, false, true, false, false]);
});
