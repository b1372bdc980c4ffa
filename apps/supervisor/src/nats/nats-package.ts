/**
 * Unpacks nats-server from the package of Debian or Ubuntu, without privileges. apt checks the download against the
 * signed lists of the machine's own sources.
 *
 * Invariant: the target appears by one rename, after the program has run and reported a supported
 * version. So neither an interrupted download nor two concurrent ones can leave a broken server in
 * the cache.
 */
import { spawnSync } from 'node:child_process';
import { globSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

export type NatsBinary =
  | { readonly kind: 'found'; readonly path: string }
  | { readonly kind: 'missing'; readonly cause: string };

const VERSION_MIN = '2.9.10';
const STEP_MS_MAX = 120_000;
/** Fail fast if there is no network. */
const APT_OPTIONS = ['-qq', '-o', 'Acquire::Retries=0', '-o', 'Acquire::http::Timeout=10'];

interface SpawnContext {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

export function unpackNatsServer(target: string, env: NodeJS.ProcessEnv): NatsBinary {
  let cwd: string | undefined;
  try {
    mkdirSync(dirname(target), { recursive: true, mode: 0o700 });
    cwd = mkdtempSync(`${target}-download-`);
    const context = { cwd, env };
    download(context);
    run(context, 'dpkg', '-x', fileIn(cwd, '*.deb'), 'files');
    const server = fileIn(cwd, 'files/usr/{sbin,bin}/nats-server');
    checkVersion(run(context, server, '--version'));
    renameSync(server, target);
    return { kind: 'found', path: target };
  } catch (error) {
    return { kind: 'missing', cause: (error as Error).message };
  } finally {
    if (cwd !== undefined) rmSync(cwd, { recursive: true, force: true });
  }
}

/** False for a cached server that is absent, damaged, or was copied from another kind of machine. */
export function isUsableNatsServer(server: string, env: NodeJS.ProcessEnv): boolean {
  try {
    checkVersion(run({ cwd: dirname(server), env }, server, '--version'));
    return true;
  } catch {
    return false;
  }
}

function download(context: SpawnContext): void {
  try {
    run(context, 'apt-get', ...APT_OPTIONS, 'download', 'nats-server');
  } catch {
    // The system's package lists are outdated, or absent as in most containers. Only root could
    // update those, so fetch private lists into the temporary directory.
    const lists = join(context.cwd, 'lists');
    mkdirSync(join(lists, 'partial'), { recursive: true });
    const privateAptOptions = [
      ...APT_OPTIONS,
      '-o',
      `Dir::State::Lists=${lists}`,
      '-o',
      `Dir::Cache=${context.cwd}`,
    ];
    // The exit status is ignored, because the update also fails for a broken source that has
    // nothing to do with this package.
    spawnSync('apt-get', [...privateAptOptions, 'update'], {
      ...context,
      stdio: 'ignore',
      timeout: STEP_MS_MAX,
    });
    run(context, 'apt-get', ...privateAptOptions, 'download', 'nats-server');
  }
}

function fileIn(cwd: string, pattern: string): string {
  const [name] = globSync(pattern, { cwd });
  if (name === undefined) throw new Error(`the download contains no ${basename(pattern)}`);
  return join(cwd, name);
}

function checkVersion(printed: string): void {
  const version = /\d+\.\d+\.\d+/.exec(printed)?.[0];
  if (version === undefined) throw new Error('the downloaded program reports no version');
  if (version.localeCompare(VERSION_MIN, 'en', { numeric: true }) < 0) {
    throw new Error(`your distribution has only version ${version}`);
  }
}

/** Returns the program's output, or throws with the last line of its errors. */
function run(context: SpawnContext, program: string, ...args: readonly string[]): string {
  const result = spawnSync(program, args, { ...context, encoding: 'utf8', timeout: STEP_MS_MAX });
  if (result.status === 0) return result.stdout;
  const cause = result.error?.message ?? result.stderr.trim().split('\n').at(-1);
  throw new Error(`${basename(program)} failed: ${cause || (result.signal ?? result.status)}`);
}
