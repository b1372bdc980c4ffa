const STEP_MS_MAX = 600_000;

/** A step that hangs becomes an error, so that its seed ends with the step's name and the evidence. */
export function bounded<Result>(step: string, work: Promise<Result>): Promise<Result> {
  const { promise: late, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => reject(new Error(`${step} has no end`)), STEP_MS_MAX);
  return Promise.race([work, late]).finally(() => clearTimeout(timer));
}
