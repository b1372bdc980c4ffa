/**
 * Builds command lines for users to copy. Each begins with the program that the user ran: `kvstore`
 * for the installed package, or npm in a checkout.
 */
type Environment = Record<string, string | undefined>;

/**
 * The environment variable that records whether the user ran `kvstore`. The processes of a cluster
 * inherit it. It is not an option, so it has no KVSTORE_ prefix.
 */
const CALLED_BY_VARIABLE = 'KV_CALLED';

/** Records that the user ran `kvstore`. Only that program calls this, before it runs any command. */
export function markCalledByKvstore(environment: Environment): void {
  environment[CALLED_BY_VARIABLE] = 'kvstore';
}

export function isCalledByKvstore(environment: Readonly<Environment>): boolean {
  return environment[CALLED_BY_VARIABLE] === 'kvstore';
}

/**
 * `start` runs a single node, and `cluster` runs a cluster on this machine. `words` must already be
 * quoted for the shell.
 */
export function programLine(
  environment: Readonly<Environment>,
  program: 'start' | 'cluster',
  ...words: readonly string[]
): string {
  if (isCalledByKvstore(environment)) return ['kvstore', program, ...words].join(' ');
  const npm = program === 'start' ? 'npm start' : 'npm run cluster';
  return [npm, ...(words.length > 0 ? ['--', ...words] : [])].join(' ');
}

/**
 * For a member of a cluster, the `start` command replaces its own process with the member's
 * program. This environment variable tells that program that the user ran `start`.
 */
const STARTED = 'KV_STARTED';

/** The environment that marks a process as launched by `start`. */
export const STARTED_VARIABLES: Readonly<Record<string, string>> = { [STARTED]: '1' };

/** Whether a user launched this process with `start`. */
export function isLaunchedByStart(environment: Readonly<Environment>): boolean {
  return environment[STARTED] !== undefined;
}

/** The name that docker-compose.yml gives its cluster. */
export const COMPOSE_CLUSTER = 'compose';

/** Whether this process runs in a container of docker-compose.yml. */
export function isInCompose(environment: Readonly<Environment>): boolean {
  return environment['KVSTORE_CLUSTER'] === COMPOSE_CLUSTER;
}
