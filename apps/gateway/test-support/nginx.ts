/** A real nginx on loopback with both blocks of docs/reference/proxy.md. The binary must be on `PATH`. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, freePort } from '@kvstore/testing';
import { everyCodeOf } from '../../../test/support/quick-start.ts';
import { temporaryDirectory } from '../../../test/support/temporary-directory.ts';

export const hasNginx = spawnSync('which', ['nginx']).status === 0;

/** Many installations compress, which makes entity tags weak. */
const GZIP = 'gzip on; gzip_types application/json;';
const TEMPORARY = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];

export class Nginx {
  readonly #folder = temporaryDirectory();
  #child: ChildProcess | undefined;

  /** Starts nginx, and replaces the HTTP port in `gateway` with nginx's port. `directives` join its `server`. */
  async start(gateway: { httpPort: number }, directives = ''): Promise<void> {
    const port = await freePort();
    const [server = '', belowPath] = everyCodeOf('docs/reference/proxy.md', 'nginx');
    const local = server
      .replace(':8080', `:${gateway.httpPort}`)
      .replace('listen 8000;', () => `listen 127.0.0.1:${port};\n${directives}\n${belowPath}`);
    await this.serve(port, local);
    gateway.httpPort = port;
  }

  /** Starts nginx with this `server` block. Resolves when `/readyz` is answered at `port`. */
  async serve(port: number, server: string): Promise<void> {
    const paths = TEMPORARY.map((name) => `${name}_temp_path ${name};`).join(' ');
    writeFileSync(
      join(this.#folder.path, 'nginx.conf'),
      `daemon off; master_process off; pid nginx.pid; events {}\nhttp { access_log off; ${GZIP} ${paths}\n${server}}`,
    );
    let output = '';
    this.#child = spawn('nginx', ['-p', this.#folder.path, '-c', 'nginx.conf', '-e', 'stderr']);
    this.#child.stderr?.on('data', (chunk: Buffer) => (output += chunk.toString()));
    const isReady = async (): Promise<boolean> =>
      (await fetch(`http://127.0.0.1:${port}/readyz`).catch(() => undefined))?.ok === true;
    await eventually(() => `nginx serves\n${output}`, isReady);
  }

  async stop(): Promise<void> {
    if (this.#child?.kill('SIGKILL') === true) await once(this.#child, 'exit');
    this.#folder.remove();
  }
}
