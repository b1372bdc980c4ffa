import { MemoryTarget } from './memory-target.test-support.ts';
import { MonitoredTarget } from './monitored-target.ts';

test('only waiting for the target counts as a stall, which ends when the target answers', async () => {
  let nowMs = 0;
  const inner = new MemoryTarget();
  const target = new MonitoredTarget(inner, { monotonicMs: () => nowMs });
  const stalls: string[] = [];
  const waitFor = (what: string): void => {
    nowMs += 31_000;
    if (target.stall !== undefined) stalls.push(what);
  };
  async function* source(bytes: number): AsyncGenerator<Uint8Array> {
    waitFor('the source');
    yield new Uint8Array(bytes);
    waitFor('the source');
  }
  inner.onChange = (change, path) => waitFor(`${change} ${path}`);
  inner.get = async function* () {
    yield Uint8Array.of(1);
    waitFor('get');
  };
  await target.put('small', source(1));
  await target.put('large', source(1 << 20));
  for await (const _ of target.get('small')) waitFor('the reader');
  await target.remove('small');
  waitFor('nothing');
  expect(stalls).toEqual(['put small', 'get', 'remove small']);
});
