import { forSeeds } from '@kvstore/testing';
import { KeySampler } from './key-sampler.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);

test('hot keys are found among many cold ones, in a periodic load, from few samples', () =>
  forSeeds(3, (dice) => {
    let samples = 0;
    // Each sample reads the clock once.
    const clock = (): number => {
      samples += 1;
      return 0;
    };
    const sampler = new KeySampler(clock, () => dice.below(1_000_000) / 1_000_000);
    const [hot, warm] = [bytes('hot'), bytes('warm')];
    const cold = Array.from({ length: 20_000 }, (_, n) => bytes(`cold/${n}`));
    const accesses = 1_280_000;
    for (let n = 0; n < accesses; n++) {
      // The warm key begins when the window is full of others.
      const isWarm = n % 64 === 1 && n > accesses / 2;
      sampler.read('default', n % 8 === 0 ? hot : isWarm ? warm : dice.pick(cold));
    }
    const { keys } = sampler.report();
    expect(keys.slice(0, 2).map(({ key }) => key)).toEqual(['hot', 'warm']);
    expect(Math.abs(keys[0]!.reads / (accesses / 8) - 1)).toBeLessThan(0.1);
    expect(Math.abs(keys[1]!.reads / (accesses / 128) - 1)).toBeLessThan(0.3);
    expect(keys.length).toBeLessThanOrEqual(512);
    expect(samples).toBeLessThan(accesses / 55);
  }));

test('a quiet store is counted exactly, also after a burst, and accesses are dropped after a minute', () => {
  let nowMs = 0;
  const sampler = new KeySampler(() => nowMs);
  for (let n = 0; n < 50_000; n++) sampler.read('default', bytes('burst'));
  nowMs = 30_000;
  expect(sampler.report().seconds).toBe(30);
  for (let n = 0; n < 3; n++) sampler.read('default', bytes('quiet'));
  nowMs = 65_000;
  expect(sampler.report()).toEqual({
    seconds: 55,
    keys: [{ namespace: 'default', key: 'quiet', reads: 3, writes: 0 }],
  });
  nowMs = 90_000;
  expect(sampler.report().keys).toEqual([]);
});
