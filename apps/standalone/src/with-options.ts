/** Overrides options in a command line. */

/**
 * `args` may have the form `--http-port 8080` or `--http-port=8080`. The values in `overrides`
 * replace options of the same name, and undefined removes the option.
 */
export function withOptions(
  args: readonly string[],
  overrides: Readonly<Record<string, string | undefined>>,
): readonly string[] {
  const isOverridden = (arg = ''): boolean => arg.startsWith('--') && arg.slice(2) in overrides;
  const kept = args.filter((arg, at) => {
    const [flag] = arg.split('=');
    const isValueOfOverridden = isOverridden(args[at - 1]);
    return !isOverridden(flag) && !isValueOfOverridden;
  });
  const set = Object.entries(overrides).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}`, value],
  );
  return [...kept, ...set];
}
