/** A store that has no free file descriptor refuses writes, serves reads, and recovers by itself. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '@kvstore/testing';
import { setSoftFileLimit } from '../../faults/inject/resources.ts';
import { eachLayout, type Layout } from '../../support/cluster.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { startLimited } from './limited-store.ts';
import { OpenConnection } from './open-connection.ts';

/** Keeps all segments open. Under `NO_DESCRIPTORS`, not even the spare could open one again. */
const LIMIT = 4_096;
const SHORTAGE_MS = Number(process.env['SHORTAGE_MINUTES'] ?? 0.1) * 60_000;
const STEP_MS = 120_000;
const VALUE_BYTES = 100_000;
const WRITES_MAX = 1_000;
/** The standard streams take these descriptors, so none becomes free when a file is closed. */
const NO_DESCRIPTORS = 3;
const REFUSAL = 'nothing was written: the store has run out of file descriptors';

const directory = directoryForEachTest();

type Shortage = [
  layout: Layout | 'single',
  when: string,
  writesBefore: number,
  env: Record<string, string>,
];

test.each<Shortage>([
  ['single', 'before its first flush', 0, {}],
  ['single', 'with little memory', 30, { KVSTORE_MEMORY_LIMIT: '256MB' }],
  ['single', 'when only the log needs a file', 0, { KVSTORE_MEMTABLE_SIZE: '256MB' }],
  ...eachLayout({ inCi: 'services' }).map((layout): Shortage => [
    layout,
    'after some flushes',
    30,
    {},
  ]),
])(
  '%s survives a shortage %s',
  async (layout, _, writesBefore, env) => {
    const store = await startLimited(layout, directory.path, LIMIT, env);
    const connection = new OpenConnection(store.rest[0] as string);
    const values: Buffer[] = [];
    /** Returns the refusal, if there is one. */
    const write = async (): Promise<string | undefined> => {
      const value = randomBytes(VALUE_BYTES);
      const { status, body } = await connection.send('PUT', `keys/${values.length}`, value);
      if (status >= 300) return `${status} ${String(body)}`;
      values.push(value);
    };
    const expectAllStored = async (): Promise<void> => {
      for (const [key, value] of values.entries())
        expect(value.equals(await connection.must('GET', `keys/${key}`))).toBe(true);
      expect((await connection.send('GET', `keys/${values.length}`)).status).toBe(404);
    };
    const processes = store.processes();
    try {
      // A process that is short of descriptors while it starts may exit.
      const hasStarted = async () => (await connection.send('GET', 'admin/backups')).status === 200;
      await eventually('the backup service has started', hasStarted, STEP_MS);
      while (values.length <= writesBefore) expect(await write()).toBeUndefined();
      for (const { pid } of processes) setSoftFileLimit(pid, NO_DESCRIPTORS);
      let refusal: string | undefined;
      while (refusal === undefined && values.length < WRITES_MAX) refusal = await write();
      expect(refusal).toMatch(new RegExp(`^503 .*${REFUSAL}`));

      await connection.send('POST', 'admin/backup', Buffer.from('{}'));
      for (const endMs = performance.now() + SHORTAGE_MS; performance.now() < endMs;) {
        expect((await write()) ?? REFUSAL).toContain(REFUSAL);
        await connection.must('GET', 'keys/0');
        await sleep(500);
      }
      await expectAllStored();
      expect(String(await connection.must('GET', 'admin/status'))).toContain('no-descriptors');

      for (const { pid } of processes) setSoftFileLimit(pid, LIMIT);
      await eventually('the store is healthy', () => connection.isStoreHealthy(), STEP_MS);
      await eventually('a write passes', async () => (await write()) === undefined, STEP_MS);
      await expectAllStored();
      await connection.backUp(STEP_MS);
      expect(store.processes()).toEqual(processes);
      expect(store.logs().match(/.*(damage|corrupt|fenced).*/gi)).toBeNull();
    } catch (error) {
      process.stderr.write(store.logs());
      throw error;
    } finally {
      connection.close();
      await store.stop();
    }
  },
  SHORTAGE_MS + 300_000,
);
