/**
 * The service `init` of docker-compose.yml. It runs `kvstore init` until a store exists, records that in a file, and never runs it
 * again. So nodes that have lost their volumes found no second store.
 *
 * It then stays idle, because `docker compose up --wait` fails when a container exits that no other one waits for. The gateway cannot
 * wait for it, since it carries out the command. It imports nothing of the workspace, so that the image can run it as it is.
 */
import { execFile } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';

const ANSWER_MS = 2_000;
const PAUSE_MS = 1_000;
const IDLE_MS = 3_600_000;

const [record, readiness] = process.argv.slice(2);
if (record === undefined || readiness === undefined) {
  process.stderr.write('usage: node compose-init.ts FILE READINESS_URL\n');
  process.exit(1);
}
process.on('SIGTERM', () => process.exit(0));
if (existsSync(record)) {
  process.stdout.write(
    'kvstore: the store was founded before. If all nodes have lost their volumes, `docker compose exec init kvstore init` founds an empty one.\n',
  );
} else {
  while (!(await isReady(readiness)) && !(await init())) await pause(PAUSE_MS);
  writeFileSync(record, `${new Date().toISOString()}\n`, { flush: true });
}
setInterval(() => undefined, IDLE_MS);

/** Needs no credentials, so it also finds a store whose token or certificate only an override file knows. */
async function isReady(url: string): Promise<boolean> {
  const signal = AbortSignal.timeout(ANSWER_MS);
  const answer = await fetch(url, { signal }).catch(() => undefined);
  await answer?.body?.cancel();
  return answer?.ok === true;
}

async function init(): Promise<boolean> {
  try {
    const { stdout } = await promisify(execFile)('kvstore', ['init', '--timeout=30s']);
    process.stdout.write(`kvstore: ${stdout}`);
    return true;
  } catch (error) {
    process.stderr.write((error as { readonly stderr?: string }).stderr || `${String(error)}\n`);
    return false;
  }
}
