/**
 * Command lines of the store that are printed to be copied: they begin with the program that the user has called. That is
 * `kvstore` of the installed package, or npm in a checkout.
 */
type Environment = Record<string, string | undefined>;

/** Inherited by the processes of a cluster. No option of theirs: those begin with KVSTORE_. */
const CALLED = 'KV_CALLED';

/** For `kvstore` alone, before it runs anything. */
export function callByKvstore(environment: Environment): void {
  environment[CALLED] = 'kvstore';
}

export function isCalledByKvstore(environment: Readonly<Environment>): boolean {
  return environment[CALLED] === 'kvstore';
}

/** `start`: one node alone. `cluster`: a cluster on this machine. `words` stand as a shell reads them. */
export function programLine(
  environment: Readonly<Environment>,
  program: 'start' | 'cluster',
  ...words: readonly string[]
): string {
  if (isCalledByKvstore(environment)) return ['kvstore', program, ...words].join(' ');
  const npm = program === 'start' ? 'npm start' : 'npm run cluster';
  return [npm, ...(words.length > 0 ? ['--', ...words] : [])].join(' ');
}

/** Inherited by the program that takes the place of `start`, when its node is a member of a cluster. */
const STARTED = 'KV_STARTED';

/** The variable that says so. */
export const STARTED_VARIABLES: Readonly<Record<string, string>> = { [STARTED]: '1' };

/** Whether a user has begun this process with `start`. */
export function isStarted(environment: Readonly<Environment>): boolean {
  return environment[STARTED] !== undefined;
}

/** The name that docker-compose.yml gives its cluster. */
export const COMPOSE_CLUSTER = 'compose';

/** Whether this process runs in a container of docker-compose.yml. */
export function isInCompose(environment: Readonly<Environment>): boolean {
  return environment['KVSTORE_CLUSTER'] === COMPOSE_CLUSTER;
}
