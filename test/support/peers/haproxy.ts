/** A real HAProxy on loopback in front of one gateway. The binary must be on `PATH`. */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '@kvstore/testing';
import { Program } from '../program.ts';
import { temporaryDirectory } from '../temporary-directory.ts';

export const hasHaproxy = spawnSync('which', ['haproxy']).status === 0;

export class Haproxy {
  readonly #folder = temporaryDirectory();
  #program: Program | undefined;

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
    this.#program = new Program(['haproxy', '-db', '-f', file]);
    const isReady = async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).ok;
    await this.#program.until('HAProxy serves', isReady);
    gateway.httpPort = port;
  }

  async stop(): Promise<void> {
    await this.#program?.kill();
    this.#folder.remove();
  }
}
