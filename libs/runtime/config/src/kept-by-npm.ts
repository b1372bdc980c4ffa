/**
 * Detects options that npm has swallowed. In `npm start --data-dir=x`, without `--`, npm takes the
 * option as its own, and the store would silently start in another directory. npm exposes each such
 * option as an environment variable.
 */
export function keptByNpm(
  env: Readonly<Record<string, string | undefined>>,
  command: string,
  flags: readonly string[],
): string | undefined {
  // Why: in another project, an option may be meant for another program of the script.
  if (env['npm_package_name'] !== 'kvstore') return undefined;
  // npm always sets a prefix of its own.
  const swallowed = flags.filter(
    (flag) =>
      flag !== '--prefix' && env[`npm_config_${flag.slice(2).replaceAll('-', '_')}`] !== undefined,
  );
  const [first] = swallowed;
  if (first === undefined) return undefined;
  return `npm kept ${swallowed.join(', ')} for itself, and it has no effect: put -- first, as in ${command} -- ${first} …`;
}
