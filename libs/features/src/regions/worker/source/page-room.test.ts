import { AnswerBudget, AnswerMemory } from '@kvstore/service';
import { PageReservation } from './page-room.ts';

test('a page above the limit of an answer is not refused, and no other page grows at the same time', async () => {
  const budget = new AnswerBudget(3_000);
  const memory = new AnswerMemory(budget);
  const [large, other] = [
    new PageReservation(memory, 1_000),
    new PageReservation(new AnswerMemory(budget), 1_000),
  ];
  expect(large.tryReserve(5_000)).toBe(false);
  await large.reserve(5_000);
  large.finish(5_000);
  expect(other.tryReserve(100)).toBe(false);
  memory.close();
  expect(other.tryReserve(100)).toBe(true);
});
