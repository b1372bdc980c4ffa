/** What a release has stored comes back whole: its data directory, its backup and its export. */
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { longTest, some } from '@kvstore/testing';
import { killLeftovers, NodeProcess, root } from '../support/node-process.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { backUp, restore, untilArchived } from './backups.ts';
import { readEveryDefinition, untilIndexed, withoutFields } from './every-definition.ts';
import {
  type Answer,
  type Answers,
  call,
  DURABLE_KEYS,
  LEASED_KEYS,
  readEveryRecord,
  readKeys,
  REMOVED_KEYS,
} from './every-record.ts';
import { clockAt, recording, STORES, storeSettings, unpackStore } from './fixtures.ts';

/** Without its revisions, which a copy has of its own. */
function contentOf({ status, headers, body }: Answer) {
  const kept = Object.entries(headers).filter(([name]) => /^(content-|kv-tag-)/.test(name));
  return { status, body, headers: Object.fromEntries(kept) };
}

/** A copy gets the time to live that is left, so the time that its write takes is added. */
const EXPIRY_TOLERANCE_MS = 120_000;
const expiryOf = ({ headers }: Answer): number => Date.parse(headers['kv-expires-at'] ?? '') || 0;

/** Two users, a block of a series, and two carts. */
const KEYS_UNDER_DEFINITIONS = 5;
/** A restored store has revisions and times of its own, and pauses its sinks. */
const CHANGED_BY_RESTORE = /revision|version|_at$|^(cursor|state)$/;

describe.each(some(STORES, 1))('$release, $kind', (store) => {
  const { timeMs, lease, answers, definitions } = recording(store);
  const restoredKeys = DURABLE_KEYS.length + (definitions ? KEYS_UNDER_DEFINITIONS : 0);

  let directory: ReturnType<typeof temporaryDirectory>;
  let oldClock: Readonly<Record<string, string>>;

  beforeEach(() => {
    directory = temporaryDirectory();
    unpackStore(store, directory.path);
    oldClock = clockAt(timeMs);
  });
  afterEach(() => {
    killLeftovers();
    directory.remove();
  });

  /** Without a folder of its own, on the data of the release. */
  function start(folder = ''): Promise<NodeProcess> {
    const dataDir = join(directory.path, folder);
    mkdirSync(dataDir, { recursive: true });
    return NodeProcess.start({ dataDir, env: settings() });
  }

  function settings(): Readonly<Record<string, string>> {
    return { ...oldClock, ...storeSettings(directory.path, store.kind) };
  }

  function expectCopies(found: Answers, keys: readonly string[] = DURABLE_KEYS): void {
    for (const path of keys.map((key) => `keys/${key}`)) {
      const [copy, released] = [found[path]!, answers[path]!];
      expect([path, contentOf(copy)]).toEqual([path, contentOf(released)]);
      expect(Math.abs(expiryOf(copy) - expiryOf(released))).toBeLessThan(EXPIRY_TOLERANCE_MS);
    }
    for (const key of [...REMOVED_KEYS, ...LEASED_KEYS]) {
      expect([key, found[`keys/${key}`]?.status]).toEqual([key, 404]);
    }
  }

  test('its data directory opens whole, also after a kill, and its backups go on', async () => {
    let node = await start();
    expect(await readEveryRecord(node.rest, lease)).toMatchObject(answers);
    expect((await call(node.rest, 'keys/new', { method: 'PUT', body: 'new' })).status).toBe(201);
    await node.kill();

    node = await start();
    expect(await readEveryRecord(node.rest, lease)).toMatchObject(answers);
    await backUp(node.rest);
    expect((await call(node.rest, `leases/${lease}`, { method: 'DELETE' })).ok).toBe(true);
    expect((await call(node.rest, 'keys/leased')).status).toBe(404);
    await untilArchived(node.metrics);
    await node.stop();

    const fresh = await start('fresh');
    expect(await restore(fresh.rest)).toMatchObject({ phase: 'done' });
    expectCopies(await readKeys(fresh.rest));
    expect(await (await call(fresh.rest, 'keys/new')).text()).toBe('new');
  });

  /** Both ways to restore it into a new node. */
  const RESTORES = {
    'through the log': async (): Promise<NodeProcess> => {
      const node = await start('fresh');
      expect(await restore(node.rest)).toMatchObject({ phase: 'done', keys: restoredKeys });
      return node;
    },
    'from its files': (): Promise<NodeProcess> => {
      const dataDir = join(directory.path, 'fresh/data');
      const words = [join(root, 'dist/cli/main.js'), 'restore', '--data-dir', dataDir];
      const output = execFileSync(process.execPath, words, { env: settings(), stdio: 'pipe' });
      expect(String(output)).toContain(`Restored ${restoredKeys} keys`);
      return start('fresh');
    },
  };

  longTest().each(Object.entries(RESTORES))(
    'its backup restores %s, with the log after it, its users and its definitions',
    async (_, restored) => {
      const node = await restored();
      expectCopies(await readKeys(node.rest));
      expect((await call(node.rest, 'keys/text', { login: null })).status).toBe(401);
      for (const list of ['users', 'roles', 'limits']) {
        const released = answers[`admin/${list}`]?.body as Record<string, unknown>;
        const restored = await (await call(node.rest, `admin/${list}`)).json();
        expect(restored).toMatchObject({ [list]: released[list] });
      }
      if (definitions === undefined) return;
      await untilIndexed(node.rest);
      expect(await readEveryDefinition(node.rest)).toMatchObject(
        withoutFields(definitions.answers, CHANGED_BY_RESTORE),
      );
    },
  );

  test('its export is imported', async () => {
    const node = await start('fresh');
    const file = join(directory.path, 'export.jsonl');
    const words = [join(root, 'dist/cli/main.js'), 'import', file, '--endpoints', node.rest];
    execFileSync(process.execPath, words, { env: oldClock, stdio: 'pipe' });
    const ofOneNamespace = DURABLE_KEYS.filter((key) => !key.includes('namespace='));
    expectCopies(await readKeys(node.rest, null), ofOneNamespace);
  });
});
