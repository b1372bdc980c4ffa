/**
 * OpenStack Swift, a real server with the API of S3. `KV_PEERS` names the folder that
 * `.ci/install-peers` has unpacked it to; tests that need it are skipped if it is missing.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { temporaryDirectory } from '../temporary-directory.ts';

const peers = process.env['KV_PEERS'] ?? '';
const PACKAGES = join(peers, 'usr/lib/python3/dist-packages');

export const hasSwift = peers !== '' && existsSync(join(PACKAGES, 'swift'));

export const SWIFT_ADMIN = { accessKeyId: 'test:test', secretAccessKey: 'test' };
/** An account without permissions. */
export const SWIFT_GUEST = { accessKeyId: 'test:guest', secretAccessKey: 'guest' };

export interface Swift {
  readonly port: number;
  /** Stops the server with SIGKILL. */
  stop(): Promise<void>;
}

/** Starts Swift in a temporary folder, which is removed when it stops. */
export async function startSwift(): Promise<Swift> {
  const folder = temporaryDirectory();
  const swift = await startSwiftIn(folder.path).catch((error: unknown) => {
    folder.remove();
    throw error;
  });
  return { ...swift, stop: () => swift.stop().then(() => folder.remove()) };
}

/** Starts Swift with the objects that an earlier server has left in `folder`. */
export async function startSwiftIn(folder: string): Promise<Swift> {
  // Uses the system Python, because Debian's packages are built for it.
  const child = spawn('/usr/bin/python3', [join(import.meta.dirname, 'swift-server.py'), folder], {
    env: {
      PATH: process.env['PATH'],
      PYTHONPATH: PACKAGES,
      PYTHONDONTWRITEBYTECODE: '1',
      LD_LIBRARY_PATH: join(peers, 'usr/lib/x86_64-linux-gnu'),
    },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const exited = once(child, 'exit');
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
  };
  for await (const line of createInterface(child.stdout)) {
    const [word, port] = line.split(' ');
    if (word === 'ready') return { port: Number(port), stop };
  }
  await stop();
  throw new Error('Swift has ended before it was ready');
}
