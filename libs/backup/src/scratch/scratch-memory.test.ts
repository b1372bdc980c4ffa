import { workLimitFor } from '@kvstore/state-machine';
import { logIndex } from '@kvstore/std';
import { replayMemoryGuard } from './scratch-memory.ts';

const MIB = 1024 ** 2;

function replayHeavyEntry(sourceMib: number, ownMib: number): void {
  const workLimit = { bytes: workLimitFor(sourceMib * MIB), isAutomatic: true };
  const guard = replayMemoryGuard({ workLimit }, ownMib * MIB);
  guard.beforeApply(logIndex(7));
  guard.onHeavyWork(guard.threshold);
}

test('a heavy entry ends a replay only if its source had more memory', () => {
  expect(() => replayHeavyEntry(2_048, 256)).toThrow(/entry 7 .* 256 MB/);
  expect(() => replayHeavyEntry(256, 256)).not.toThrow();
});
