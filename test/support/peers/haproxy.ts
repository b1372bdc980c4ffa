/** A real HAProxy on loopback in front of one gateway. The binary must be on `PATH`. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, freePort } from '@kvstore/testing';
import { temporaryDirectory } from '../temporary-directory.ts';

export const hasHaproxy = spawnSync('which', ['haproxy']).status === 0;

export class Haproxy {
  readonly #folder = temporaryDirectory();
  #child: ChildProcess | undefined;

  /** Starts HAProxy, and replaces the HTTP port in `gateway` with its port. `directives` join its `listen` section. */
  async start(gateway: { httpPort: number }, directives: string): Promise<void> {
    const port = await freePort();
    const file = join(this.#folder.path, 'haproxy.cfg');
    writeFileSync(
      file,
      `global
        maxconn 200
      listen kvstore
        mode http
        timeout connect 5s
        timeout client 1h
        timeout server 1h
        bind 127.0.0.1:${port}
        ${directives}
        server gateway 127.0.0.1:${gateway.httpPort}\n`,
    );
    let output = '';
    this.#child = spawn('haproxy', ['-db', '-f', file]);
    this.#child.stderr?.on('data', (chunk: Buffer) => (output += chunk.toString()));
    await eventually(
      () => `HAProxy serves\n${output}`,
      async () => (await fetch(`http://127.0.0.1:${port}/readyz`).catch(() => {}))?.ok === true,
    );
    gateway.httpPort = port;
  }

  async stop(): Promise<void> {
    if (this.#child?.kill('SIGKILL') === true) await once(this.#child, 'exit');
    this.#folder.remove();
  }
}
