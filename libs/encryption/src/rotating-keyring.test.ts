import { setImmediate as settled } from 'node:timers/promises';
import { VirtualTime } from '@kvstore/testing';
import { KeyUnavailableError } from './key-unavailable-error.ts';
import { openKeys } from './keyring.ts';
import type { MasterKey, Wrapping } from './master/master-key.ts';
import { RotatingKeyring } from './rotating-keyring.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

class Service implements MasterKey {
  readonly prefix: string;
  readonly checkMs = HOUR_MS;
  version = 1;
  refuses: 'all' | 'unwrap' | undefined;

  constructor(name = 'a') {
    this.prefix = `${name}:`;
  }

  async wrap(secret: Uint8Array): Promise<Wrapping> {
    if (this.refuses === 'all') throw new KeyUnavailableError(this.prefix, 'down', '');
    return { masterKey: `${this.prefix}${this.version}`, wrapped: secret.toReversed() };
  }

  async unwrap({ wrapped }: Wrapping): Promise<Uint8Array> {
    if (this.refuses !== undefined) throw new KeyUnavailableError(this.prefix, 'refused', '');
    return wrapped.toReversed();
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
    ...{ master, previous, rotationMs: DAY_MS, clock: time, timers: time },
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
  expect(keyring.isCurrentMaster(first.wrapped)).toBe(false);
  service.version = 3;
  const rewrapped = await keyring.rewrap(first.wrapped);
  expect(rewrapped).toMatchObject({ id: first.wrapped.id, masterKey: 'a:3' });
  expect(keyring.isCurrentMaster(rewrapped)).toBe(true);
});

test('an old data key needs the previous master key until it is rewrapped', async () => {
  const [old, next] = [new Service('old'), new Service('next')];
  const { wrapped: key, secret } = (await open(old)).current();
  const files = [1024, 2048].map((bytes) => ({ key, bytes }));
  const without = await open(next);
  for (const keyring of [undefined, without]) {
    await expect(openKeys(keyring, files)).rejects.toThrow(/old:1.*; 3 KB still need/);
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
