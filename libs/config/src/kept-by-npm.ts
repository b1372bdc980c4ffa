/**
 * `npm start --data-dir=x`: without `--` before them npm takes options for its own, and the store would start elsewhere
 * without a warning. npm leaves a trace of each in the environment of what it runs.
 */
export function keptByNpm(
  env: Readonly<Record<string, string | undefined>>,
  command: string,
  flags: readonly string[],
): string | undefined {
  // Why: in a project of its own, an option may be meant for another program of the script.
  if (env['npm_package_name'] !== 'kvstore') return undefined;
  // npm always sets a prefix of its own.
  const kept = flags.filter(
    (flag) =>
      flag !== '--prefix' && env[`npm_config_${flag.slice(2).replaceAll('-', '_')}`] !== undefined,
  );
  const [first] = kept;
  if (first === undefined) return undefined;
  return `npm kept ${kept.join(', ')} for itself, and it has no effect: put -- first, as in ${command} -- ${first} …`;
}
