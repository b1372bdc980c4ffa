/**
 * The files that `kvstore cluster` keeps in the data directory, readable by their owner only.
 *
 *   cluster-secret                     key of the frames' MAC, shared with a standalone node
 *   cluster-secret-also                a second secret, accepted during rotation; else empty
 *   tls/                               certificates, if the cluster uses TLS: `cluster-tls.ts`
 *   cluster/lock                       held for the life of the supervisor
 *   cluster/control.sock               the supervisor's control socket
 *   cluster/passwords/<user>           one NATS password per process, and one for the routes between nats-servers
 *   cluster/nats-1.conf                written at every start
 *   logs/<process>.log                 standard output and error, appended
 *
 * `cluster-secret` and the passwords are generated when their files are missing or too short, and
 * reused afterwards.
 */
import { randomBytes } from 'node:crypto';
import { chmodSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { keepDataOutOfGit } from '@kvstore/config';
import { replaceFileSync } from '@kvstore/files';
import { decodeLine } from '@kvstore/std';
import { CommandError } from '../command-error.ts';

const SECRET_BYTES = 32;

export class ClusterDirectory {
  readonly dataDir: string;
  /**
   * The folder `cluster/`, which holds the lock, the socket, the passwords and the configurations
   * of the nats-servers.
   */
  readonly path: string;

  /** Creates what is missing; throws `CommandError` when nothing can be written there. */
  constructor(dataDir: string) {
    this.dataDir = dataDir;
    this.path = join(dataDir, 'cluster');
    try {
      mkdirSync(join(this.path, 'passwords'), { recursive: true, mode: 0o700 });
      mkdirSync(join(dataDir, 'logs'), { recursive: true, mode: 0o700 });
      chmodSync(this.path, 0o700);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      throw new CommandError(`cannot write to ${dataDir} (${code ?? 'unknown error'})`);
    }
    keepDataOutOfGit(dataDir);
  }

  /** Path of the cluster's secret, in the format that the services generate themselves. */
  clusterSecretFile(): string {
    return this.#ensureSecretFile(join(this.dataDir, 'cluster-secret'));
  }

  /** Path of the second secret. The file is empty until the user writes a secret into it. */
  secondSecretFile(): string {
    const path = join(this.dataDir, 'cluster-secret-also');
    if (contentOf(path) === undefined) this.write(path, '');
    else chmodSync(path, 0o600);
    return path;
  }

  passwordFile(user: string): string {
    return this.#ensureSecretFile(join(this.path, 'passwords', user));
  }

  password(user: string): string {
    return decodeLine(readFileSync(this.passwordFile(user)));
  }

  natsConfigPath(name: string): string {
    return join(this.path, `${name}.conf`);
  }

  logPath(name: string): string {
    return join(this.dataDir, 'logs', `${name}.log`);
  }

  /**
   * Replaces a file that only its owner may read. An unchanged file is not rewritten, so that this
   * works on a full disk too.
   */
  write(path: string, content: string): void {
    if (contentOf(path)?.equals(Buffer.from(content)) === true) {
      chmodSync(path, 0o600);
      return;
    }
    replaceFileSync(path, content, { mode: 0o600 });
  }

  /** Generates a secret if the file is missing or too short. Returns `path`. */
  #ensureSecretFile(path: string): string {
    if ((contentOf(path)?.length ?? 0) < SECRET_BYTES)
      this.write(path, randomBytes(SECRET_BYTES).toString('hex'));
    else chmodSync(path, 0o600);
    return path;
  }
}

/** Undefined when there is no such file. */
function contentOf(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
