import {
  type EngineFigures,
  hasSettled,
  MEASURES,
  type Measure,
  ratioOf,
  verdict,
} from './figures.ts';

const putRandom = MEASURES[0] as Measure;
const took = (...micros: readonly number[]): readonly EngineFigures[] =>
  micros.map((putRandom) => ({ putRandom }) as EngineFigures);

test("the ratio is the median over the rounds of LevelDB's figure divided by ours", () => {
  expect(ratioOf(putRandom, took(1, 2, 4), took(2, 8, 4))).toBe(2);
  expect(ratioOf(putRandom, took(1), [])).toBeNaN();
});

test('a target is a ratio, or a bound on our own figure', () => {
  expect(verdict(putRandom, 9, 1.5)).toBe('≥ 1.5: met');
  expect(verdict(putRandom, 9, 1.4)).toBe('≥ 1.5: missed');
  expect(verdict({ ...putRandom, target: { max: 20 } }, 21, 9)).toBe('≤ 20: missed');
  expect(verdict(putRandom, 9, NaN)).toBe('');
});

test('files have settled when a pass over all keys leaves no more than an earlier one did', () => {
  expect(hasSettled([50, 100])).toBe(false);
  expect(hasSettled([50, 100, 150])).toBe(false);
  expect(hasSettled([50, 100, 80])).toBe(true);
  expect(hasSettled([50, 100, 104])).toBe(true);
});
