import { del, put, TestMachine } from '../machine.test-support.ts';
import { checkStore } from '../store-check.test-support.ts';
import type { SetTtlCommand } from './set-ttl.ts';

function setTtl(key: string, ttlMs: number | undefined, more: Partial<SetTtlCommand> = {}) {
  return { ...del(key), kind: 'set-ttl' as const, ttlMs, ...more };
}

let machine: TestMachine;
beforeEach(() => {
  machine = new TestMachine();
  machine.raise();
});
afterEach(() => checkStore(machine.store));

test('changes when a key expires, and nothing else', () => {
  const tags = [{ name: 'a', value: 'é' }];
  machine.run([put('k', 'v', { ttlMs: 10, tags })], { stamp: 1000 });
  expect(machine.run([setTtl('k', 5000)], { stamp: 1005 })).toMatchObject([
    { kind: 'put', revision: 2, version: 2, createRevision: 1, createdAt: 1000, expiresAt: 6005 },
  ]);
  expect(machine.get('k')).toMatchObject({ tags, expiresAt: 6005, updatedAt: 1005 });
  machine.clock(6000);
  expect(machine.text('k')).toBe('v');
  machine.run([setTtl('k', undefined)]);
  machine.clock(1_000_000);
  expect(machine.text('k')).toBe('v');
});

test('a put may leave the time to live as it is', () => {
  machine.run([put('k', 'a', { ttlMs: 100 })], { stamp: 1000 });
  expect(
    machine.run([put('k', 'b', { ttlMs: 'keep' }), put('new', 'b', { ttlMs: 'keep' })]),
  ).toMatchObject([{ expiresAt: 1100 }, { expiresAt: undefined }]);
});

test('a value keeps its content encoding', () => {
  machine.run([put('k', 'a', { contentEncoding: 'gzip' })]);
  machine.run([setTtl('k', 10)]);
  expect(machine.get('k')).toMatchObject({ contentEncoding: 'gzip' });
  machine.run([put('k', 'a')]);
  expect(machine.get('k')).not.toHaveProperty('contentEncoding');
});
