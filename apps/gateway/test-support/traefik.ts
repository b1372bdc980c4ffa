/** A real Traefik on loopback with the files of `deploy/proxy`. The binary must be on `PATH`. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, freePort } from '@kvstore/testing';
import { root } from '../../../test/support/member.ts';
import { temporaryDirectory } from '../../../test/support/temporary-directory.ts';

export const hasTraefik = spawnSync('which', ['traefik']).status === 0;

export class Traefik {
  readonly #folder = temporaryDirectory();
  #child: ChildProcess | undefined;

  /**
   * Starts Traefik, and replaces the ports in `gateway` with Traefik's, so that all test clients
   * use the proxy.
   */
  async start(gateway: { httpPort: number; grpcPort: number }): Promise<void> {
    const port = await freePort();
    const addresses: Readonly<Record<string, string>> = {
      ':8000': `127.0.0.1:${port}`,
      ':8080': `:${gateway.httpPort}`,
      ':9090': `:${gateway.grpcPort}`,
    };
    for (const file of ['traefik.yaml', 'traefik-routes.yaml']) {
      const text = readFileSync(join(root, 'deploy/proxy', file), 'utf8');
      const local = text.replaceAll(/:\d{4}\b/g, (each) => addresses[each] as string);
      writeFileSync(join(this.#folder.path, file), local);
    }
    let output = '';
    this.#child = spawn('traefik', ['--configFile=traefik.yaml'], {
      cwd: this.#folder.path,
      env: { PATH: process.env['PATH'], HOME: this.#folder.path },
    });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (chunk: Buffer) => (output += chunk.toString()));
    }
    const isReady = async (): Promise<boolean> =>
      (await fetch(`http://127.0.0.1:${port}/readyz`).catch(() => undefined))?.ok === true;
    await eventually(() => `Traefik serves\n${output}`, isReady);
    gateway.httpPort = gateway.grpcPort = port;
  }

  async stop(): Promise<void> {
    if (this.#child?.kill('SIGKILL') === true) await once(this.#child, 'exit');
    this.#folder.remove();
  }
}
