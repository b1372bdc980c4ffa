import { AnswerBudget } from '@kvstore/service';
import { revision } from '@kvstore/std';
import { cursorAfter, type Page } from '../../feed/api/index.ts';
import { PageMemory, sinkPoolsOf } from './page-memory.ts';

const PAGE: Page = {
  events: [{ id: '1', type: 'put', namespace: 'default', key: 'k', value: new Uint8Array(10_000) }],
  next: cursorAfter(revision(1)),
};

test('a sink that fails hands its memory to one that waits, and failing sinks are bounded together', async () => {
  const budget = new AnswerBudget(800_000);
  const pools = sinkPoolsOf(budget);
  const [first, second] = [new PageMemory(pools), new PageMemory(pools)];
  expect(first.tryReserve(PAGE, false)).toBeDefined();
  expect(second.tryReserve(PAGE, false)).toBeUndefined();
  expect(first.moveToFailingPool()).toBe(true);
  await second.waitForRoom();
  expect(second.tryReserve(PAGE, false)).toBeDefined();
  expect(second.moveToFailingPool()).toBe(false);
  first.releaseAll();
  second.releaseAll();
  expect(budget.heldBytes).toBe(0);
});
