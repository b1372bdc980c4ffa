import { setImmediate as settled } from 'node:timers/promises';
import { VirtualTime } from '@kvstore/testing';
import { KeyUnavailableError } from './key-unavailable-error.ts';
import { unwrapDataKeys } from './keyring.ts';
import type { MasterKey, Wrapping } from './master/master-key.ts';
import { RotatingKeyring } from './rotating-keyring.ts';
import type { WrappedKey } from './wrapped-key.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

class Service implements MasterKey {
  readonly prefix: string;
  readonly checkMs = HOUR_MS;
  version = 1;
  versionMin = 1;
  /** The key material, which changes when the key is deleted and recreated. */
  material = 0;
  refuses: 'all' | 'unwrap' | undefined;

  constructor(name = 'a') {
    this.prefix = `${name}:`;
  }

  async wrap(secret: Uint8Array): Promise<Wrapping> {
    if (this.refuses === 'all') throw new KeyUnavailableError(this.prefix, 'down', '');
    const wrapped = Uint8Array.of(this.material, this.version, ...secret);
    return { masterKey: `${this.prefix}${this.version}`, wrapped };
  }

  async unwrap({ wrapped }: Wrapping): Promise<Uint8Array> {
    if (this.refuses !== undefined) throw new KeyUnavailableError(this.prefix, 'refused', '');
    const [material, version = 0] = wrapped;
    if (material === this.material && version >= this.versionMin) return wrapped.slice(2);
    throw new KeyUnavailableError(this.prefix, 'invalid', '');
  }
}

let time: VirtualTime;
let failures: (string | undefined)[];

beforeEach(() => {
  time = new VirtualTime();
  failures = [];
});

function open(master: MasterKey, ...previous: readonly MasterKey[]): Promise<RotatingKeyring> {
  return RotatingKeyring.open({
    master,
    previous,
    rotationMs: DAY_MS,
    clock: time,
    timers: time,
    onFailure: (error) => failures.push(error?.message),
    onFatal: (error) => failures.push(`fatal: ${String(error)}`),
  });
}

async function pass(hours: number): Promise<void> {
  for (let hour = 0; hour < hours; hour++) {
    time.goTo(time.nowMs + HOUR_MS);
    await settled();
  }
}

test('the data key is replaced when it is a day old', async () => {
  const keyring = await open(new Service());
  const first = keyring.current();
  await pass(23);
  expect(keyring.current()).toBe(first);
  await pass(1);
  expect(keyring.current().secret).not.toEqual(first.secret);
  expect(await keyring.open(first.wrapped)).toEqual(first);
});

test('hourly restarts do not extend the use of a data key', async () => {
  for (let hour = 0; hour < 48; hour++) {
    const keyring = await open(new Service());
    await pass(1);
    expect(time.nowMs - keyring.current().wrapped.createdAt).toBeLessThan(DAY_MS);
    keyring.close();
  }
});

test('while the key service is down the data key stays, and that is reported once', async () => {
  const service = new Service();
  const keyring = await open(service);
  const first = keyring.current();
  service.refuses = 'all';
  await pass(30);
  expect([keyring.current(), await keyring.open(first.wrapped)]).toEqual([first, first]);
  expect([keyring.failure?.message, failures]).toEqual(['down', ['down']]);
  service.refuses = undefined;
  await pass(1);
  expect(keyring.current()).not.toEqual(first);
  expect([keyring.failure, failures]).toEqual([undefined, ['down', undefined]]);
});

test('a master key that only encrypts is refused, because its data could not be read', async () => {
  await expect(open(Object.assign(new Service(), { refuses: 'unwrap' }))).rejects.toThrow(
    'refused',
  );
});

test('a new version of the master key is used from the next check or rewrap on', async () => {
  const service = new Service();
  const keyring = await open(service);
  const first = keyring.current();
  service.version = 2;
  await pass(1);
  expect(keyring.isUnderCurrentMaster(first.wrapped)).toBe(false);
  service.version = 3;
  const rewrapped = await keyring.rewrap(first.wrapped);
  expect(rewrapped).toMatchObject({ id: first.wrapped.id, masterKey: 'a:3' });
  expect(keyring.isUnderCurrentMaster(rewrapped)).toBe(true);
});

test('an old data key needs the previous master key until it is rewrapped', async () => {
  const [old, next] = [new Service('old'), new Service('next')];
  const { wrapped: key, secret } = (await open(old)).current();
  const files = [1024, 2048].map((bytes) => ({ key, bytes }));
  const without = await open(next);
  for (const keyring of [undefined, without]) {
    await expect(unwrapDataKeys(keyring, files)).rejects.toThrow(/old:1.*; 3 KB still need/);
  }
  const rewrapped = await (await open(next, old)).rewrap(key);
  expect((await without.open(rewrapped)).secret).toEqual(secret);
});

test('a key that could not be opened is asked for again', async () => {
  const service = new Service();
  const [{ wrapped, secret }, keyring] = [(await open(service)).current(), await open(service)];
  service.refuses = 'all';
  await expect(keyring.open(wrapped)).rejects.toThrow(KeyUnavailableError);
  service.refuses = undefined;
  expect((await keyring.open(wrapped)).secret).toEqual(secret);
});

/** Monitored files, each with the data key of an earlier start. */
async function storeOf(service: Service, count: number) {
  const keyring = await open(service);
  const files: WrappedKey[] = [];
  while (files.length < count) {
    const earlier = await open(service);
    earlier.close();
    files.push((await keyring.open(earlier.current().wrapped)).wrapped);
  }
  const data = {
    keys: () => [...files],
    async reseal() {
      for (const [at, key] of files.entries()) {
        if (!keyring.isUnderCurrentMaster(key)) files[at] = await keyring.rewrap(key);
      }
    },
  };
  keyring.monitor(data);
  const restart = () => Promise.all(files.map((key) => service.unwrap(key)));
  return { keyring, files, data, restart };
}

test.each([
  ['created again', { material: 1 }, 3],
  ['retired', { version: 2, versionMin: 2 }, 3],
  ['created again, with more data keys than the cache holds', { material: 1 }, 4_200],
])('the alarm stays until a reseal when the master key is %s', async (_, change, count) => {
  const service = new Service();
  const { keyring, data, restart } = await storeOf(service, count);
  const secrets = Buffer.concat(await restart());
  Object.assign(service, change);
  await pass(2);
  expect(keyring.failure?.message).toContain('only in memory');
  await keyring.reseal(data);
  expect(failures).toEqual([expect.any(String), undefined]);
  expect(Buffer.concat(await restart()).equals(secrets)).toBe(true);
});

test.each([0, 1])(
  'restoring a lost master key opens new files, with %d old ones',
  async (count) => {
    const service = new Service();
    const { keyring, files, restart } = await storeOf(service, count);
    service.material = 1;
    await pass(30);
    files.push(keyring.current().wrapped);
    service.material = 0;
    await pass(1);
    expect(keyring.failure).toBeUndefined();
    await restart();
  },
);

test('a process without stored data moves to a master key that was created again', async () => {
  const service = new Service();
  const keyring = await open(service);
  service.material = 1;
  await pass(1);
  expect(await service.unwrap(keyring.current().wrapped)).toEqual(keyring.current().secret);
});

test('the checks reach every stored key in turn', async () => {
  const service = new Service();
  const { wrapped: old } = (await open(service)).current();
  service.version = 2;
  const { keyring, files } = await storeOf(service, 90);
  files.splice(70, 0, old);
  await pass(3);
  service.versionMin = 2;
  await pass(3);
  expect(keyring.failure?.message).toContain('only in memory');
});

test('a reseal fails if the master key is replaced while it runs', async () => {
  const service = new Service();
  const { keyring, data } = await storeOf(service, 1);
  const reseal = () => data.reseal().then(() => void (service.material += 1));
  await expect(keyring.reseal({ keys: data.keys, reseal })).rejects.toThrow('does not open');
  expect(keyring.failure).toBeDefined();
});

test('new files are safe, too, if the master key was replaced once during a reseal', async () => {
  const service = new Service();
  const { keyring, files, data, restart } = await storeOf(service, 1);
  const reseal = () => data.reseal().then(() => void (service.material = 1));
  await keyring.reseal({ keys: data.keys, reseal });
  files.push(keyring.current().wrapped);
  expect(await restart()).toHaveLength(2);
});

test('an outage does not count as the loss of a stored key', async () => {
  const service = new Service();
  const { keyring, files } = await storeOf(service, 1);
  service.refuses = 'unwrap';
  await pass(1);
  expect(failures).toEqual(['refused']);
  expect(files.every((key) => keyring.isUnderCurrentMaster(key))).toBe(true);
});
