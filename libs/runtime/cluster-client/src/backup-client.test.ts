import { MemoryBus } from '@kvstore/bus';
import { type BackupReport, encodeControl, type Failure, FrameKind } from '@kvstore/contract';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import { crash, nodeId, SeededRandom, term } from '@kvstore/std';
import { framesOf, rethrow, testIdentity, testSubjects, VirtualTime } from '@kvstore/testing';
import { ClusterClient } from './cluster-client.ts';

const HOUR = 3_600_000;

let bus: MemoryBus;
let time: VirtualTime;

beforeEach(() => {
  bus = new MemoryBus();
  time = new VirtualTime();
});
afterEach(() => bus.close());

function start(isAlone = false, isBackupStandby = false): ClusterClient {
  return new ClusterClient(DEFINITION_KINDS, {
    ...testIdentity,
    gateway: 'gateway-1',
    incarnation: 1,
    backup: 'backup-1',
    isAlone,
    nodes: [nodeId('node-1')],
    home: nodeId('node-1'),
    lanes: { data: bus, control: bus },
    clock: time,
    timers: time,
    random: new SeededRandom(1),
    isBackupStandby,
    onFatal: rethrow,
  });
}

/** Starts a fake backup service, and returns a function that stops it. */
function serve(): () => void {
  const frames = framesOf('backup', 'backup-1');
  const subject = testSubjects.control('backup', 'backup-1', 'backup');
  const { unsubscribe } = bus.subscribe(subject, ({ respond }) =>
    respond(frames.seal(FrameKind.controlReply, term(0), encodeControl({ kind: 'backups' }))),
  );
  return unsubscribe;
}

/** The answer, and how long it took. */
async function ask(client: ClusterClient): Promise<{ ms: number; answer: BackupReport | Failure }> {
  const beganMs = time.nowMs;
  let answer: BackupReport | Failure | undefined;
  client.admin
    .backups({ kind: 'list' }, 5_000)
    .then((given) => (answer = given))
    .catch(crash);
  for (;;) {
    await new Promise(setImmediate);
    if (answer !== undefined) return { ms: time.nowMs - beganMs, answer };
    time.goTo(time.nowMs + 10);
  }
}

test('one node without backups says at once that the request is not retryable', async () => {
  const client = start(true);
  const { ms, answer } = await ask(client);
  expect(answer).toMatchObject({ code: 'UNAVAILABLE', retryable: false });
  expect(ms).toBe(0);
});

test('a cluster without a backup service says so within a second', async () => {
  const client = start();
  time.goTo(HOUR);
  const { ms, answer } = await ask(client);
  expect(answer).toMatchObject({ code: 'UNAVAILABLE', retryable: false });
  expect(ms).toBeLessThan(1_000);
});

test('a request is retryable while the service may just be starting', async () => {
  const client = start();
  expect((await ask(client)).answer).not.toHaveProperty('retryable');
  time.goTo(HOUR);
  time.after(500, serve);
  expect((await ask(client)).answer).not.toHaveProperty('retryable');
  expect((await ask(client)).answer).toEqual({ kind: 'backups' });
});

test('a request is retryable at a node that will start the service, however late', async () => {
  const client = start(false, true);
  time.goTo(HOUR);
  expect((await ask(client)).answer).not.toHaveProperty('retryable');
});

test('a request is retryable after the service has answered once, or without a bus', async () => {
  const client = start();
  time.goTo(HOUR);
  const stop = serve();
  expect((await ask(client)).answer).toEqual({ kind: 'backups' });
  stop();
  expect((await ask(client)).answer).not.toHaveProperty('retryable');
  const cutOff = start();
  time.goTo(2 * HOUR);
  await bus.close();
  expect((await ask(cutOff)).answer).not.toHaveProperty('retryable');
});

test('a restore or a backup whose answer is lost may have started', async () => {
  const client = start();
  bus.subscribe(testSubjects.control('backup', 'backup-1', 'backup'), () => {});
  const unknown = { code: 'COMMIT_UNKNOWN' };
  expect(await client.admin.backups({ kind: 'restore', replace: true }, 1)).toMatchObject(unknown);
  expect(await client.admin.backups({ kind: 'make' }, 1)).toMatchObject(unknown);
  expect(await client.admin.backups({ kind: 'list' }, 1)).toMatchObject({ code: 'UNAVAILABLE' });
});
