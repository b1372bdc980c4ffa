/**
 * Finds the nats-server that the cluster command and the tests run. The search order is
 * KVSTORE_NATS_BIN, PATH, the sbin directories (where Debian installs it), and a cache. If there is
 * none, the distribution's package is unpacked into that cache. Nothing is ever installed into the
 * system.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathValue } from '@kvstore/config';
import { CommandError } from '../command-error.ts';
import { directoriesOf, findExecutable, isExecutable } from '../processes/executables.ts';
import { isUsableNatsServer, type NatsBinary, unpackNatsServer } from './nats-package.ts';

export const HOW_TO_INSTALL_NATS =
  'install nats-server 2.9.10 or later (macOS: `brew install nats-server`; Debian, Ubuntu: `sudo apt-get install nats-server`; ' +
  'other Linux: https://nats.io/download), or set KVSTORE_NATS_BIN to its path';

const SYSTEM_DIRECTORIES = ['/usr/sbin', '/usr/local/sbin'];

export interface NatsSearch {
  readonly environment: NodeJS.ProcessEnv;
  /** The folder for an unpacked server. It is created when it is needed. */
  readonly cache: string;
  readonly notice: (line: string) => void;
  readonly systemDirectories?: readonly string[];
}

/** Throws `CommandError` if KVSTORE_NATS_BIN is set and names no program. */
export function findNatsServer(search: NatsSearch): NatsBinary {
  const { environment, cache, notice, systemDirectories = SYSTEM_DIRECTORIES } = search;
  const onPath = directoriesOf(environment['PATH']);
  const path =
    serverFromEnvironment(environment) ??
    findExecutable('nats-server', [...onPath, ...systemDirectories]);
  if (path !== undefined) return { kind: 'found', path };
  const cached = join(cache, 'nats-server');
  if (isUsableNatsServer(cached, environment)) return { kind: 'found', path: cached };

  const missingTool = ['apt-get', 'dpkg'].find(
    (name) => findExecutable(name, onPath) === undefined,
  );
  if (missingTool !== undefined)
    return { kind: 'missing', cause: `PATH has no ${missingTool} to fetch it with` };
  notice(`nats-server is not installed: unpacking your distribution's package into ${cache}`);
  return unpackNatsServer(cached, environment);
}

function serverFromEnvironment(env: NodeJS.ProcessEnv): string | undefined {
  const named = env['KVSTORE_NATS_BIN'] ?? '';
  if (named === '') return undefined;
  const path = pathValue(named, 'KVSTORE_NATS_BIN', { env, exists: existsSync });
  if (typeof path !== 'string') throw new CommandError(`${path.message}. ${path.remedy}`);
  if (isExecutable(path)) return path;
  throw new CommandError(`KVSTORE_NATS_BIN names ${named}, which is not an executable file`);
}
