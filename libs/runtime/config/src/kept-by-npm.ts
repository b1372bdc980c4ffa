/** npm always sets the first itself, and many an `.npmrc` has the second. */
const SET_BY_NPM = new Set(['--prefix', '--timeout']);

/**
 * Detects options that npm has swallowed. In `npm start --data-dir=x`, without `--`, npm takes the
 * option as its own, and the store would silently start in another directory. npm exposes each such
 * option as an environment variable. Returns the error message, or undefined if none of `flags` was
 * swallowed.
 */
export function keptByNpm(
  env: Readonly<Record<string, string | undefined>>,
  command: string,
  flags: readonly string[],
): string | undefined {
  // Check only KVStore's own npm scripts. In another project's script, the option may be meant for
  // a different program.
  if (env['npm_package_name'] !== 'kvstore') return undefined;
  const swallowed = flags.filter(
    (flag) =>
      !SET_BY_NPM.has(flag) &&
      env[`npm_config_${flag.slice(2).replaceAll('-', '_')}`] !== undefined,
  );
  const [first] = swallowed;
  if (first === undefined) return undefined;
  return `npm kept ${swallowed.join(', ')} for itself: put -- first, as in ${command} -- ${first} …`;
}
