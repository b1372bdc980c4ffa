import { collectConcurrently } from './collect-garbage.ts';

test('a concurrent collection frees what is unreachable, and prints no warning', async () => {
  const warnings: Error[] = [];
  const onWarning = (warning: Error): number => warnings.push(warning);
  process.on('warning', onWarning);
  const garbage = new WeakRef(new SharedArrayBuffer(1024));
  // A collection that was already running may miss the object.
  for (let tries = 0; tries < 3; tries++) {
    await new Promise(setImmediate);
    await collectConcurrently();
    if (garbage.deref() === undefined) break;
  }
  process.off('warning', onWarning);
  expect(garbage.deref()).toBeUndefined();
  expect(warnings).toEqual([]);
});
