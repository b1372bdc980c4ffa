/** Makes a file or a server that the store depends on hang, go missing, or be replaced. */
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  mkdtempSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { TcpProxy } from '@kvstore/testing';
import type { Fault, Repair, Target } from '../fault.ts';
import type { Need, Preparation } from '../site.ts';
import { everyProcess } from '../victims.ts';
import { DAY_MS } from './clocks.ts';
import { wrongClock } from './faketime.ts';

/** Replaces a file atomically. */
export function replaceFile(path: string, content: string | Buffer): Repair {
  const before = readFileSync(path);
  put(path, content);
  return async () => put(path, before);
}

/** The faults NAME-hangs and NAME-missing. */
export function fileFaults(
  name: string,
  needs: readonly Need[],
  pathOf: (target: Target) => string,
): readonly Fault[] {
  return [
    { name: `${name}-hangs`, needs, inject: async (target) => hangFile(pathOf(target)) },
    { name: `${name}-missing`, needs, inject: async (target) => removeFile(pathOf(target)) },
  ];
}

/** The fault NAME-clock: the clock of the only node is ahead. `needs` has to include `libfaketime`. */
export function clockFault(name: string, needs: readonly Need[], days: number): Fault {
  const inject = wrongClock(days * DAY_MS);
  return { name: `${name}-clock`, needs, victims: everyProcess, inject, spoilsCluster: true };
}

export interface Server {
  readonly port: number;
  readonly stop: () => Promise<unknown>;
}

/** A server that the cluster reaches at `url`, through a proxy. */
export interface Proxied<Started extends Server = Server> {
  readonly server: Started;
  readonly proxy: TcpProxy;
  readonly url: string;
  readonly startAnother: () => Promise<Started>;
}

/** `start` gets an empty folder each time. */
export async function proxied<Started extends Server>(
  { folder, onStop }: Preparation,
  start: (folder: string) => Promise<Started>,
): Promise<Proxied<Started>> {
  const startAnother = async (): Promise<Started> => {
    const started = await start(mkdtempSync(join(folder, 'server-')));
    onStop(() => started.stop());
    return started;
  };
  const server = await startAnother();
  const proxy = await TcpProxy.start(server.port);
  onStop(() => proxy.close());
  return { server, proxy, url: `http://127.0.0.1:${proxy.port}`, startAnother };
}

/** The faults NAME-hangs, NAME-missing and NAME-replaced of the server that the first need provides. */
export function serverFaults(
  name: string,
  needs: readonly [Need<Proxied>, ...Need[]],
): readonly [Fault, Fault, Fault] {
  const fault = (kind: string, inject: (place: Proxied) => unknown): Fault => ({
    name: `${name}-${kind}`,
    needs,
    async inject({ site }) {
      const place = site.provided(needs[0]);
      const { proxy, server } = place;
      await inject(place);
      if (kind !== 'hangs') proxy.cut();
      return async () => {
        proxy.redirect(server.port);
        proxy.cut();
        proxy.heal();
      };
    },
  });
  return [
    fault('hangs', ({ proxy }) => proxy.blackHole()),
    fault('missing', ({ proxy }) => proxy.refuse()),
    fault('replaced', async ({ proxy, startAnother }) =>
      proxy.redirect((await startAnother()).port),
    ),
  ];
}

export function portOf(url: unknown): number {
  return Number(new URL(String(url)).port);
}

/** Opening a named pipe without a writer blocks, as on a network drive whose server is gone. */
function hangFile(path: string): Repair {
  const before = readFileSync(path);
  execFileSync('mkfifo', [`${path}.pipe`]);
  renameSync(`${path}.pipe`, path);
  return async () => {
    const writer = openSync(path, 'r+');
    put(path, before);
    closeSync(writer);
  };
}

function removeFile(path: string): Repair {
  const before = readFileSync(path);
  rmSync(path);
  return async () => put(path, before);
}

function put(path: string, content: string | Buffer): void {
  writeFileSync(`${path}.next`, content);
  renameSync(`${path}.next`, path);
}
