/**
 * The service `init` of docker-compose.yml. It runs `kvstore init` until a store exists, records that in a file, and never runs it
 * again. So nodes that have lost their volumes found no second store. If a node has a new name, it adds that member, and removes the
 * node's former one once the new one votes.
 *
 * It then stays idle, because `docker compose up --wait` fails when a container exits that no other one waits for. The gateway cannot
 * wait for it, since it carries out the command. It imports nothing of the workspace, so that the image can run it as it is.
 */
import { execFile } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';

interface Member {
  readonly node: string;
  readonly role: string;
}

const ANSWER_MS = 2_000;
const PAUSE_MS = 2_000;
const IDLE_MS = 3_600_000;

const [record, readiness, nodes] = process.argv.slice(2);
if (record === undefined || readiness === undefined || nodes === undefined) {
  process.stderr.write('usage: node compose-init.ts FILE READINESS_URL NODE,…\n');
  process.exit(1);
}
process.on('SIGTERM', () => process.exit(0));
if (existsSync(record)) {
  process.stdout.write(
    'kvstore: the store was founded before. If all nodes have lost their volumes, `docker compose exec init kvstore init` founds an empty one.\n',
  );
} else {
  await untilDone(async () => (await isReady(readiness)) || (await change('init')));
  writeFileSync(record, `${new Date().toISOString()}\n`, { flush: true });
}
for (const node of nodes.split(',')) {
  if (node !== firstNameOf(node)) await untilDone(() => replaceWith(node));
}
setInterval(() => undefined, IDLE_MS);

/** Needs no credentials, so it also finds a store whose token or certificate only an override file knows. */
async function isReady(url: string): Promise<boolean> {
  const signal = AbortSignal.timeout(ANSWER_MS);
  const answer = await fetch(url, { signal }).catch(() => undefined);
  await answer?.body?.cancel();
  return answer?.ok === true;
}

/** Takes one step. Resolves with true when none is left. */
async function replaceWith(node: string): Promise<boolean> {
  const list = JSON.parse(await kvstore('member', 'list', '--output=json')) as {
    readonly members: readonly Member[];
  };
  const own = list.members.filter((each) => firstNameOf(each.node) === firstNameOf(node));
  const role = own.find((each) => each.node === node)?.role;
  const former = own.find((each) => each.node !== node)?.node;
  if (role === undefined) await change('member', 'add', node);
  else if (role === 'voter' && former !== undefined) await change('member', 'remove', former);
  return role === 'voter' && former === undefined;
}

/** node-2 for node-2b. */
function firstNameOf(node: string): string {
  return node.replace(/(?<=\d)[a-z]$/, '');
}

async function change(...words: readonly string[]): Promise<true> {
  process.stdout.write(`kvstore ${words.join(' ')}\n${await kvstore(...words)}`);
  return true;
}

async function kvstore(...words: readonly string[]): Promise<string> {
  return (await promisify(execFile)('kvstore', [...words, '--timeout=30s'])).stdout;
}

/** It never gives up: nothing else would found the store. */
async function untilDone(attempt: () => Promise<boolean>): Promise<void> {
  for (;;) {
    try {
      if (await attempt()) return;
    } catch (error) {
      process.stderr.write((error as { readonly stderr?: string }).stderr || `${String(error)}\n`);
    }
    await pause(PAUSE_MS);
  }
}
