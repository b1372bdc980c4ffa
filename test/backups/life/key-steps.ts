/** The steps that change the master key. If a reseal reports success, the configured key alone opens the store. */
import { copyFileSync } from 'node:fs';
import { eventually } from '@kvstore/testing';
import type { Encryption } from '../../support/stored/encrypted-data.ts';
import type { Life } from './life.ts';
import { restart } from './operations.ts';
import { beSingle } from './restore-steps.ts';

/** Changes the master key as the manual describes. The first change encrypts a plain store. */
export async function changeMasterKey(life: Life): Promise<void> {
  await beSingle(life);
  const { site } = life;
  const key = site.newKey();
  site.masterKeys = [key, ...site.masterKeys];
  await restart(life);
  await life.write();
  expect((await reseal(life)).complete).toBe(true);
  site.masterKeys = [key];
  await restart(life);
}

/** The key is replaced under the running store. The operator has a copy, and uses it only if the reseal fails. */
export async function overwriteMasterKey(life: Life): Promise<void> {
  const { site } = life;
  if (site.masterKeys.length === 0) await changeMasterKey(life);
  await beSingle(life);
  const [key, saved] = [site.masterKeys[0] as string, site.newKey()];
  copyFileSync(key, saved);
  copyFileSync(site.newKey(), key);
  await life.write();
  if ((await reseal(life)).complete !== true) copyFileSync(saved, key);
  await restart(life);
}

/** Returns the final status of the reseal, which is empty if the reseal was refused. */
export async function reseal({ api }: Life, timeoutMs?: number): Promise<Encryption> {
  if (!(await api.send('POST', 'admin/encryption/reseal', {})).ok) return {};
  let status: Encryption = {};
  await eventually(
    'the reseal ends',
    async () => {
      status = await api.json<Encryption>('GET', 'admin/encryption');
      return status.processes?.every(({ resealing }) => !resealing) === true;
    },
    timeoutMs,
  );
  return status;
}
