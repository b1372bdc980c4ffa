import { setImmediate as nextTurn } from 'node:timers/promises';
import { forSeeds, linkedThreads, VirtualTime } from '@kvstore/testing';
import { AnswerBudget } from './answer-budget.ts';
import { AnswerLedger } from './answer-ledger.ts';
import { AnswerMemory } from './answer-memory.ts';

const MIB = 1024 ** 2;
const NODE_BYTES = 12 * MIB;

test('answers on several threads grow to the limit of the node, all finish, and stay within its budget', async () => {
  await forSeeds(10, async (dice) => {
    const time = new VirtualTime();
    const budgets = linkedThreads(3).map(
      (thread) => new AnswerBudget(NODE_BYTES, time, time, new AnswerLedger(thread)),
    );
    const heldBytes = () => budgets.reduce((sum, budget) => sum + budget.heldBytes, 0);
    let peakBytes = 0;
    const refusals: unknown[] = [];
    const grow = async (steps: readonly number[]): Promise<void> => {
      const memory = new AnswerMemory(dice.pick(budgets));
      for (const bytes of steps) {
        refusals.push(await memory.reserve(bytes, 10_000));
        peakBytes = Math.max(peakBytes, heldBytes());
      }
      memory.finishGrowing();
      await new Promise<void>((sent) => time.after(dice.below(30), sent));
      memory.close();
    };
    const answers = [...dice.list(30, () => dice.list(8, () => dice.below(MIB))), [8 * MIB]];
    const done = Promise.all(answers.map(grow)).then(() => true);
    while (!(await Promise.race([done, nextTurn(false)]))) time.goTo(time.monotonicMs() + 10);
    expect(refusals.filter(Boolean)).toEqual([]);
    expect(peakBytes).toBeLessThanOrEqual(NODE_BYTES);
    expect(heldBytes()).toBe(0);
  });
});

test('a thread cannot take the priority again while another one is queued for it', () => {
  const ledgers = linkedThreads(1).map((thread) => new AnswerLedger(thread));
  const [one, other] = ledgers as [AnswerLedger, AnswerLedger];
  expect([one.claimPriority(), other.claimPriority()]).toEqual([true, false]);
  one.releasePriority();
  expect([one.claimPriority(), other.claimPriority()]).toEqual([false, true]);
  other.releasePriority();
  one.leaveQueue();
  expect(other.claimPriority()).toBe(true);
});
