/** The compiled `examples/nest-service` as two processes, with a burst, a kill, a restart of the store and a rolling deploy. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { eventually, freePort } from '@kvstore/testing';
import { Member } from '../support/member.ts';
import { Program } from '../support/program.ts';

type Replica = Awaited<ReturnType<typeof startReplica>>;

interface Mail {
  readonly sender: string;
  readonly jobId: unknown;
}

const DAY_MS = 86_400_000;
const DEPLOY_MS_MAX = 120_000;
/** A schedule that no test meets. */
const LEAP_DAY = '0 3 29 2 *';

export async function checkReplicas(folder: string): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const nodeOptions = { dataDir: folder, env: { KVSTORE_HTTP_PORT: String(await freePort()) } };
  let node = await Member.start(nodeOptions);
  cleanup.defer(() => node.kill());
  const kv = cleanup.use(new KvClient(node.rest, { timeout: '1m' }));
  const mails = cleanup.use(await startMailService());
  const start = async (name: string) =>
    cleanup.use(await startReplica(folder, node.rest, `${mails.url}/${name}`));
  const untilWelcomed = (users: number) =>
    eventually(`${users} users are welcomed`, async () => (await kv.count('welcomed/')) === users);

  // The first replica takes Ada's mail, which stays unanswered.
  const first = await start('first');
  const ada = await signUp('ada', first);
  await eventually('a mail is being sent', () => mails.received.length > 0);
  const second = await start('second');
  const bob = await signUp('bob', second);

  const passed = await Promise.all([burst(ada, 150, first, second), burst(bob, 20, first, second)]);
  expect(passed).toEqual([{ 200: 50, 429: 100 }, { 200: 20 }]);
  await untilReportOf(2, first);

  await first.end('SIGKILL');
  mails.answerAll();
  await untilWelcomed(2);
  expect(mails.received).toContainEqual({ sender: 'second', jobId: mails.received[0]?.jobId });

  // Sessions, the worker and the schedule outlast a crash of the store.
  await node.kill();
  node = await Member.start(nodeOptions);
  expect(await burst(bob, 1, second)).toEqual({ 200: 1 });
  await signUp('eve', second);
  await untilWelcomed(3);
  await untilReportOf(3, second);

  await second.end('SIGTERM');
  expect(await kv.queue('welcome').counts()).toEqual({
    waiting: 0,
    delayed: 0,
    running: 0,
    dead: 0,
  });
  for (const prefix of ['welcomed/', 'reports/'])
    for await (const { key, version } of kv.list(prefix)) expect([key, version]).toEqual([key, 1]);

  /** Polls the store, because the route has a rate limit. */
  async function untilReportOf(users: number, replica: Replica): Promise<void> {
    await eventually(`a report has ${users} users`, async () => {
      const reports = await Array.fromAsync(kv.list<{ users: number }>('reports/'));
      return reports.some(({ value }) => value.users === users);
    });
    const shown = await (await fetch(`${replica.url}/reports`)).json();
    expect(shown).toContainEqual(expect.objectContaining({ users }));
  }
}

/** Only the timers of the old replicas fire, so a new one can get the digest only by taking it over. */
export async function checkRollingDeploy(folder: string): Promise<void> {
  const leftOfTickMs = DAY_MS - (Date.now() % DAY_MS);
  if (leftOfTickMs < DEPLOY_MS_MAX) await sleep(leftOfTickMs);
  await using cleanup = new AsyncDisposableStack();
  const node = await Member.start({ dataDir: join(folder, 'deploy') });
  cleanup.defer(() => node.kill());
  const kv = cleanup.use(new KvClient(node.rest, { timeout: '1m' }));
  const mails = cleanup.use(await startMailService());
  const start = async (name: string, digestCron?: string) =>
    cleanup.use(await startReplica(folder, node.rest, `${mails.url}/${name}`, digestCron));
  const sentBy = (name: string) => mails.received.filter(({ sender }) => sender === name);

  const old = await Promise.all([start('old', '* * * * * *'), start('old', '* * * * * *')]);
  await eventually('the digest is being sent', () => sentBy('old').length > 0);
  const replaced: Replica[] = [];
  for (const replica of old) {
    replaced.push(await start('new'));
    await replica.end('SIGTERM');
  }
  await eventually('a new replica has taken over', () => sentBy('new').length > 0);
  mails.answerAll();
  await eventually('the digest is done', async () => (await kv.count('digests/')) > 0);
  await Promise.all(replaced.map((replica) => replica.end('SIGTERM')));
  expect(await Array.fromAsync(kv.list('digests/'))).toMatchObject([{ version: 1 }]);
  expect(sentBy('new')).toEqual([{ sender: 'new', jobId: sentBy('old')[0]?.jobId }]);
}

async function startReplica(cwd: string, store: string, mailUrl: string, digestCron = LEAP_DAY) {
  const PORT = String(await freePort());
  const url = `http://127.0.0.1:${PORT}`;
  const env = {
    PORT,
    KVSTORE_ENDPOINTS: store,
    MAIL_URL: mailUrl,
    DIGEST_CRON: digestCron,
    SESSION_SECRET: 'for tests',
  };
  const child = new Program([process.execPath, 'dist/main.js'], {
    cwd,
    env,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const end = async (signal: NodeJS.Signals): Promise<void> => void (await child.stop(signal));
  try {
    await eventually('the replica listens', () => fetch(url).then(Boolean, () => false));
  } catch (error) {
    await end('SIGKILL');
    throw error;
  }
  return { url, end, [Symbol.asyncDispose]: () => end('SIGKILL') };
}

/** Answers no mail before `answerAll`, so the jobs keep running. */
async function startMailService() {
  const received: Mail[] = [];
  const answering = Promise.withResolvers<void>();
  const server = createServer(({ url = '', headers }, response) => {
    received.push({ sender: url.slice(1), jobId: headers['idempotency-key'] });
    answering.promise.then(() => response.end()).catch(() => response.destroy());
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${port}`,
    received,
    answerAll: answering.resolve,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

/** Returns the cookie of the new user's session. */
async function signUp(name: string, { url }: Replica): Promise<string> {
  const body = JSON.stringify({ email: `${name}@example.com`, password: 'analytical engine' });
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
  expect((await fetch(`${url}/users`, request)).status).toBe(201);
  return (await fetch(`${url}/login`, request)).headers.get('set-cookie') ?? '';
}

/** Returns the number of answers with each status. */
async function burst(cookie: string, length: number, ...replicas: readonly Replica[]) {
  const counts: Record<number, number> = {};
  const requests = Array.from({ length }, async (_, n) => {
    const answer = await fetch(`${replicas[n % replicas.length]?.url}/me`, { headers: { cookie } });
    await answer.text();
    counts[answer.status] = (counts[answer.status] ?? 0) + 1;
  });
  await Promise.all(requests);
  return counts;
}
