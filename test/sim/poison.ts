/**
 * Makes real time and real randomness throw during a simulated run. Code that uses them fails the
 * seed instead of making it nondeterministic.
 */
const FORBIDDEN = [
  [globalThis, 'setTimeout'],
  [globalThis, 'setInterval'],
  [globalThis, 'setImmediate'],
  [Date, 'now'],
  [Math, 'random'],
  [performance, 'now'],
  [process, 'hrtime'],
] as const;

/** Runs `work` with every forbidden function replaced by one that throws. */
export function withoutRealTime<Result>(work: () => Result): Result {
  const kept = FORBIDDEN.map(([owner, name]) => Reflect.get(owner, name) as unknown);
  for (const [owner, name] of FORBIDDEN) {
    Reflect.set(owner, name, () => {
      throw new Error(`${name} was called: a simulation has its own time and its own chance`);
    });
  }
  try {
    return work();
  } finally {
    for (const [place, [owner, name]] of FORBIDDEN.entries()) Reflect.set(owner, name, kept[place]);
  }
}
