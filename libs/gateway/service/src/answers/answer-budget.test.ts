import { setImmediate as nextTurn } from 'node:timers/promises';
import { forSeeds, VirtualTime } from '@kvstore/testing';
import { AnswerBudget } from './answer-budget.ts';
import { AnswerMemory } from './answer-memory.ts';

const MIB = 1024 ** 2;

let time: VirtualTime;
let budget: AnswerBudget;

beforeEach(() => {
  time = new VirtualTime();
  budget = new AnswerBudget(12 * MIB, time, time);
});

function open(client: { hasLeft?: boolean; isBackedUp?: boolean } = {}): AnswerMemory {
  return new AnswerMemory(budget, {
    hasDisconnected: () => client.hasLeft === true,
    isBackedUp: () => client.isBackedUp === true,
  });
}

function openFor(owner: string, fraction = 1 / 8): AnswerMemory {
  const memory = open();
  memory.assignTo({ share: { owner, fraction } });
  return memory;
}

/** An answer whose client does not read. */
function unsent(bytes: number): AnswerMemory {
  const memory = open();
  memory.forceReserve(bytes);
  return memory;
}

test('answers that grow concurrently all finish without a timeout, and stay within the budget', async () => {
  await forSeeds(20, async (dice) => {
    let peakBytes = 0;
    const grow = async (steps: readonly number[]): Promise<void> => {
      const memory = dice.oneIn(2) ? open() : openFor(dice.pick(['ann', 'bob']));
      for (const bytes of steps) {
        expect(await memory.reserve(bytes, 1)).toBeUndefined();
        peakBytes = Math.max(peakBytes, budget.heldBytes);
      }
      memory.finishGrowing();
      for (let turns = dice.below(30); turns > 0; turns--) await Promise.resolve();
      memory.close();
    };
    await Promise.all(dice.list(30, () => dice.list(8, () => dice.below(MIB))).map(grow));
    expect(peakBytes).toBeLessThanOrEqual(budget.bytesPerThread);
    expect(budget.heldBytes).toBe(0);
  });
});

test('a full budget delays a small answer only while its own connection is backed up', async () => {
  unsent(12 * MIB);
  expect(open().tryReserve(60_000)).toBe(true);
  const client = { isBackedUp: true };
  const waiting = open(client).reserve(60_000, 1_000);
  expect(budget.waiterCount).toBe(1);
  client.isBackedUp = false;
  time.goTo(100);
  expect(await waiting).toBeUndefined();
});

test('pipelined answers leave room for the largest answer ahead of them', () => {
  const granted = Array.from({ length: 12 }, () => open({ isBackedUp: true }).tryReserve(MIB));
  expect(granted.filter(Boolean)).toHaveLength(2);
  expect(open().tryReserve(budget.answerBytesMax)).toBe(true);
});

test('smaller answers do not starve a large one', async () => {
  const [first, second] = [unsent(6 * MIB), unsent(6 * MIB)];
  const large = open().reserve(8 * MIB, 1_000);
  first.close();
  expect(open().tryReserve(5 * MIB)).toBe(false);
  second.close();
  expect(await large).toBeUndefined();
});

test('a wait ends with OVERLOADED at its deadline, or uncounted when its client has gone', async () => {
  unsent(12 * MIB);
  const waits = [open({ hasLeft: true }).reserve(MIB, 1_000), open().reserve(MIB, 1_000)];
  time.goTo(900);
  expect(budget.waiterCount).toBe(1);
  time.goTo(1_000);
  expect(await Promise.all(waits)).toMatchObject([{ code: 'OVERLOADED' }, { code: 'OVERLOADED' }]);
  expect([budget.refusals.busy, time.hasTimers]).toEqual([1, false]);
});

test('an answer that can never fit is refused at once, with the limit', async () => {
  expect(await unsent(8 * MIB).reserve(1, 1_000)).toMatchObject({
    code: 'VALUE_TOO_LARGE',
    detail: expect.stringContaining('8.0 MiB'),
  });
});

test('a result that does not fit is read again, and reserved at its new size', async () => {
  const other = unsent(12 * MIB);
  const memory = open();
  const read = async (_ms: number, isRepeat: boolean) => ({ bytes: isRepeat ? 2 * MIB : MIB });
  const reading = memory.read(read, ({ bytes }) => bytes, 60_000);
  setImmediate(() => other.close());
  expect(await reading).toEqual({ bytes: 2 * MIB });
  expect(budget.heldBytes).toBe(2 * MIB);
});

test('a read that ends after its answer has failed reserves nothing', () => {
  const memory = unsent(MIB);
  memory.close();
  memory.forceReserve(MIB);
  expect([memory.tryReserve(MIB), budget.heldBytes]).toEqual([false, 0]);
});

test('a caller that reads nothing holds only its share, and leaves the priority to others', async () => {
  const unread = Array.from({ length: 12 }, () => openFor('(guest)', 1 / 2)).filter((memory) => {
    const isGranted = memory.tryReserve(MIB);
    memory.finishGrowing();
    return isGranted;
  });
  expect(budget.heldBytes).toBe(4 * MIB);
  const waiting = openFor('(guest)', 1 / 2).reserve(7 * MIB, 1_000);
  const other = open();
  expect(other.tryReserve(8 * MIB)).toBe(true);
  other.close();
  expect(budget.waiterCount).toBe(1);
  for (const memory of unread) memory.close();
  expect(await waiting).toBeUndefined();
});

test('one answer of a caller may exceed its share, also beside a streamed value', () => {
  const [streamed, large, further] = [openFor('ann'), openFor('ann'), openFor('ann')];
  expect(streamed.tryReserve(MIB / 2)).toBe(true);
  streamed.finishGrowing();
  expect([large.tryReserve(2 * MIB), further.tryReserve(MIB / 2)]).toEqual([true, false]);
  expect(openFor('bob').tryReserve(MIB / 2)).toBe(true);
});

test('two callers that read nothing leave an eighth to a third one', () => {
  const takeAndStall = (memory: AnswerMemory): void => {
    for (let parts = 0; parts < 16 && memory.tryReserve(MIB / 2); parts++);
    memory.finishGrowing();
  };
  for (let n = 0; n < 12; n++) {
    takeAndStall(openFor('(guest)', 1 / 2));
    takeAndStall(openFor('ann'));
  }
  expect(openFor('bob').tryReserve(1.5 * MIB)).toBe(true);
});

test('an answer that would need that eighth delays others for at most a second', async () => {
  const stalled = openFor('(guest)', 1 / 2);
  expect(stalled.tryReserve(6 * MIB)).toBe(true);
  stalled.finishGrowing();
  // Each of ann's answers gets its first part, and is held back at its second.
  const refusals = Array.from({ length: 5 }, async () => {
    const memory = openFor('ann');
    const refusal =
      (await memory.reserve(2 * MIB, 60_000)) ?? (await memory.reserve(5 * MIB, 60_000));
    memory.close();
    return refusal?.code;
  });
  const bob = openFor('bob');
  const granted = bob.reserve(MIB, 1_500).finally(() => bob.close());
  for (let ms = 0; ms <= 7_000; ms += 100) {
    await nextTurn();
    time.goTo(ms);
  }
  expect(await granted).toBeUndefined();
  expect(await Promise.all(refusals)).toEqual(Array.from(refusals, () => 'OVERLOADED'));
});
