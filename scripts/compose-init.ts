/**
 * The service `init` of docker-compose.yml. It runs `kvstore init` until a store exists, records
 * that in a file, and never runs it again. So nodes that have lost their volumes do not create a
 * second store. If a node has a new name, the script adds that member, and removes the node's
 * former member once the new one votes.
 *
 * The script prints the URLs when the store serves, and after a minute the services that are not healthy.
 *
 * It then stays idle, because `docker compose up --wait` fails when a container exits that no other
 * one waits for. The gateway cannot wait for this service, because the gateway executes the
 * command. The script imports nothing from the workspace, so that the image can run it as it is.
 */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';

interface Member {
  readonly node: string;
  readonly role: string;
}

const ANSWER_MS = 2_000;
const PAUSE_MS = 1_000;
/** Services start concurrently, so failures are expected for this long. */
const START_MS = 60_000;
const IDLE_MS = 3_600_000;

const [record, readiness, nodes] = process.argv.slice(2);
if (record === undefined || readiness === undefined || nodes === undefined) {
  process.stderr.write('usage: node compose-init.ts FILE READINESS_URL NODE,…\n');
  process.exit(1);
}
process.on('SIGTERM', () => process.exit(0));
const wasFounded = existsSync(record);
setTimeout(() => void reportUnhealthy(readiness).catch(console.error), START_MS);
if (!wasFounded) {
  await untilDone(() => found(readiness));
  writeFileSync(record, `${new Date().toISOString()}\n`, { flush: true });
}
await untilDone(() => isReady(readiness));
for (const node of nodes.split(',')) {
  if (node !== firstNameOf(node)) await untilDone(() => replaceWith(node));
}
printUrls();
setInterval(() => undefined, IDLE_MS);

/** Resolves with true when a store exists. */
async function found(url: string): Promise<boolean> {
  const answer = await get(url);
  return answer !== undefined && (answer.ok || (await change('init')));
}

/** Needs no credentials, so it also finds a store whose token or certificate only an override file knows. */
async function isReady(url: string): Promise<boolean> {
  return (await get(url))?.ok === true;
}

/** Resolves with undefined if nothing answers. */
async function get(url: string): Promise<{ ok: boolean; text: string } | undefined> {
  try {
    const answer = await fetch(url, { signal: AbortSignal.timeout(ANSWER_MS) });
    return { ok: answer.ok, text: await answer.text() };
  } catch {
    return undefined;
  }
}

async function isListening(host: string, port: number): Promise<boolean> {
  const socket = connect(port, host);
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(ANSWER_MS) });
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

function printUrls(): void {
  const { KVSTORE_ENDPOINTS, PUBLISHED_HTTP_PORT, PUBLISHED_GRPC_PORT } = process.env;
  const scheme = KVSTORE_ENDPOINTS?.startsWith('https:') ? 'https' : 'http';
  const origin = `${scheme}://127.0.0.1:${PUBLISHED_HTTP_PORT}`;
  const lines = [
    'KVStore is ready.',
    `  Console  ${origin}`,
    `  REST     ${origin}/api/v1/keys`,
    `  GraphQL  ${origin}/graphql`,
    `  gRPC     127.0.0.1:${PUBLISHED_GRPC_PORT}`,
  ];
  process.stdout.write(`${lines.join('\n')}\n`);
}

/** Repeats the health checks of docker-compose.yml, because a container cannot see their results. */
async function reportUnhealthy(gatewayReadiness: string): Promise<void> {
  const unhealthy: string[] = [];
  for (const number of [1, 2, 3]) {
    if (!(await isListening(`nats-${number}`, 4222))) unhealthy.push(`nats-${number}`);
    const metrics = await get(`http://consensus-${number}:2112/metrics`);
    if (!metrics?.text.includes('kvstore_raft_members')) unhealthy.push(`consensus-${number}`);
    const isLive = await isReady(`http://storage-${number}:2112/livez`);
    if (!isLive) unhealthy.push(`storage-${number}`);
  }
  const serves = await isReady(gatewayReadiness);
  if (!serves) unhealthy.push('gateway-1');
  if (unhealthy.length === 0) return;
  process.stderr.write(
    `kvstore: warning: some services are not healthy. To see why: docker compose logs ${unhealthy.join(' ')}\n`,
  );
  if (wasFounded && !serves) {
    process.stderr.write(
      'kvstore: the store was founded before. If all nodes have lost their volumes, `docker compose exec init kvstore init` founds an empty one.\n',
    );
  }
}

/** Performs one step of the replacement. Resolves with true when no step is left. */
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

/** The original name of a node, such as node-2 for node-2b. */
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

/** Retries forever, because nothing else would create the store. */
async function untilDone(attempt: () => Promise<boolean>): Promise<void> {
  let reported: string | undefined;
  for (;;) {
    try {
      if (await attempt()) return;
    } catch (error) {
      const message = (error as { readonly stderr?: string }).stderr || `${String(error)}\n`;
      if (performance.now() > START_MS && message !== reported) {
        reported = message;
        process.stderr.write(message);
      }
    }
    await pause(PAUSE_MS);
  }
}
