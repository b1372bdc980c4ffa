/** Like a spread, but getters stay getters. A job whose `signal` was read counts as one that may give up. */
export function extendRun<Run extends object, More extends object>(
  run: Run,
  more: More,
): Run & More {
  const members = {
    ...Object.getOwnPropertyDescriptors(run),
    ...Object.getOwnPropertyDescriptors(more),
  };
  return Object.defineProperties({}, members) as Run & More;
}
