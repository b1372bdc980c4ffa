/** What a release has stored comes back whole: its data directory with definitions and audit files, its backup and its export. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, filesMatching, IS_CI } from '@kvstore/testing';
import { keyringFor } from '../../apps/recover/src/keys.ts';
import { decodeDefinition } from '../../libs/model/state-machine/src/features/definition-table.ts';
import {
  definitionBounds,
  Space,
  System,
} from '../../libs/model/state-machine/src/keys/ordered-keys.ts';
import { SystemState } from '../../libs/model/state-machine/src/system-state.ts';
import { CLI_MAIN } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { NOTE_FOLDERS, readAuthors } from './records/authors-and-ranges.ts';
import { backUp, restore, untilArchived } from './records/backups.ts';
import { readClaims, readWorkLimit, WORK_LIMIT_BYTES } from './records/claims-and-work.ts';
import { ADVANCED_REVISION, readEtcdRecords, readImportedLeases } from './records/etcd-records.ts';
import { readEveryDefinition, untilIndexed, withoutFields } from './records/every-definition.ts';
import {
  ADMIN,
  type Answer,
  type Answers,
  call,
  DURABLE_KEYS,
  LEASED_KEYS,
  readEveryRecord,
  readKeys,
  REMOVED_KEYS,
  senderTo,
} from './records/every-record.ts';
import {
  clockAt,
  type Recording,
  recording,
  RELEASED_LEVELS,
  releasesWith,
  STORES,
  storeSettings,
  unpackNamedStore,
  unpackStore,
} from './fixtures.ts';
import { MESSAGE_KEYS, readFoldersAndOrder, untilOrdered } from './records/folders-and-order.ts';
import { FOLDERS, LARGE_VALUE, readFolder, UPLOADED_BYTES } from './records/interrupted-store.ts';
import {
  LATER_KEY_COUNT,
  LATER_KEYS,
  readLaterDefinitions,
  untilLaterIndexed,
} from './records/later-records.ts';
import { readRestoredStore } from './records/restored-store.ts';
import { openStore } from './open-store.ts';

const directory = directoryForEachTest();

/** The content of an answer without its revisions, which differ in a copy. */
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
const CHANGED_BY_RESTORE = /revision|version|_at$|^(cursor|state|detail)$/;

function verifyAudit({ rest }: Member) {
  const words = ['audit', 'verify', 'audit/audit.log', '--audit-key-file', 'data/cluster-secret'];
  const login = ['--endpoints', rest, '--user', ADMIN.username, '--password-file', 'password'];
  const options = { cwd: directory.path, encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [CLI_MAIN, ...words, ...login],
    options,
  );
  return { status, output: stdout + stderr };
}

function expectAuditVerifiesUntilTruncated(node: Member): void {
  expect(verifyAudit(node)).toMatchObject({ status: 0 });
  const file = join(directory.path, 'audit/audit.log');
  const records = readFileSync(file, 'utf8').split('\n');
  writeFileSync(file, `${records.slice(0, -10).join('\n')}\n`);
  expect(verifyAudit(node)).toEqual({ status: 1, output: expect.stringContaining('cut off') });
}

describe.each(STORES)('$release, $kind', (store) => {
  const { timeMs, lease, answers, definitions, later, claims, foldersAndOrder, authors } =
    recording(store);
  const durableKeys = [...DURABLE_KEYS, ...(later ? LATER_KEYS : [])];
  const restoredKeys =
    DURABLE_KEYS.length +
    (definitions ? KEYS_UNDER_DEFINITIONS : 0) +
    (later ? LATER_KEY_COUNT : 0) +
    (foldersAndOrder ? MESSAGE_KEYS.length : 0) +
    (authors ? NOTE_FOLDERS.length : 0);

  let oldClock: Readonly<Record<string, string>>;

  beforeEach(() => {
    unpackStore(store, directory.path);
    oldClock = clockAt(timeMs);
  });

  /** Without `folder`, the node starts on the release's data. */
  function start(folder = '', ...args: string[]): Promise<Member> {
    const dataDir = join(directory.path, folder);
    return Member.start({ dataDir, args, env: settings() });
  }

  function settings(): Readonly<Record<string, string>> {
    return { ...oldClock, ...storeSettings(directory.path, store.kind) };
  }

  async function expectRecordedAnswers(node: Member): Promise<void> {
    expect(await readEveryRecord(node.rest, lease)).toMatchObject(answers);
    if (definitions === undefined) return;
    expect(await readEveryDefinition(node.rest)).toMatchObject(definitions.answers);
    expect(await readEtcdRecords(node.etcd)).toMatchObject(definitions.etcd);
    if (later === undefined) return;
    expect(await readKeys(node.rest, ADMIN, LATER_KEYS)).toMatchObject(later.keys);
    expect(await readLaterDefinitions(node.rest)).toMatchObject(later.definitions);
    expect(await readImportedLeases(node.etcd)).toMatchObject(later.importedLeases);
    if (claims === undefined) return;
    expect(await readClaims(node.rest)).toMatchObject(claims);
    expect(await readWorkLimit(node.rest)).toBe(WORK_LIMIT_BYTES);
    if (foldersAndOrder === undefined) return;
    expect(await readFoldersAndOrder(node.rest)).toMatchObject(foldersAndOrder);
    if (authors === undefined) return;
    expect(await readAuthors(node.rest)).toMatchObject(authors);
  }

  async function expectCopies(
    rest: string,
    login: typeof ADMIN | null,
    keys = durableKeys,
  ): Promise<void> {
    const absentKeys = [...REMOVED_KEYS, ...LEASED_KEYS];
    const found = await readKeys(rest, login, [...keys, ...absentKeys]);
    const recorded: Answers = { ...answers, ...later?.keys };
    for (const path of keys.map((key) => `keys/${key}`)) {
      const [copy, released] = [found[path]!, recorded[path]!];
      expect([path, contentOf(copy)]).toEqual([path, contentOf(released)]);
      expect(Math.abs(expiryOf(copy) - expiryOf(released))).toBeLessThan(EXPIRY_TOLERANCE_MS);
    }
    for (const key of absentKeys) expect([key, found[`keys/${key}`]?.status]).toEqual([key, 404]);
  }

  async function versionsAndTimes({ rest }: Member) {
    const listing = await call(rest, 'keys?limit=1000');
    const { entries } = (await listing.json()) as { entries: Record<string, unknown>[] };
    const durable = entries.filter(({ key }) => durableKeys.includes(key as string));
    expect(durable.some(({ version }) => version !== 1)).toBe(true);
    return durable.map(({ key, version, created_at, updated_at }) => [
      key,
      version,
      created_at,
      updated_at,
    ]);
  }

  if (definitions !== undefined) {
    test('its segments have every kind of definition that the release declares', async () => {
      const data = join(directory.path, 'data/standalone');
      const isEncrypted = filesMatching(data, /ada@example/).length === 0;
      expect(isEncrypted).toBe(store.kind === 'encrypted');
      const flags = isEncrypted
        ? ['--encryption-key-file', join(directory.path, 'master.key')]
        : [];
      const segments = await openStore(data, await keyringFor(flags));
      const stored = Array.from(
        segments.scan(definitionBounds([])),
        ({ value }) => decodeDefinition(value).id.kind,
      );
      const { idBase } = SystemState.load(segments);
      await segments.close();
      // A store has that kind only while a restore is unfinished.
      const lasting = definitions.kinds.filter((kind) => kind !== 'region-restore');
      expect(new Set(stored)).toEqual(new Set(lasting));
      expect(idBase > ADVANCED_REVISION).toBe(later !== undefined);
    });
  }

  test('its data directory opens whole, also after a kill, and its backups continue', async () => {
    const args = definitions ? ['--etcd-port', '0'] : [];
    let node = await start('', ...args);
    await expectRecordedAnswers(node);
    if (definitions !== undefined) expectAuditVerifiesUntilTruncated(node);
    expect((await call(node.rest, 'keys/new', { method: 'PUT', body: 'new' })).status).toBe(201);
    await node.kill();

    node = await start('', ...args);
    await expectRecordedAnswers(node);
    const granted = await senderTo(node.rest)('POST', 'leases', { json: { ttl_seconds: 3_600 } });
    expect((JSON.parse(granted) as { lease: number }).lease).toBeGreaterThan(lease);
    await backUp(node.rest);
    expect((await call(node.rest, `leases/${lease}`, { method: 'DELETE' })).ok).toBe(true);
    expect((await call(node.rest, 'keys/leased')).status).toBe(404);
    await untilArchived(node.metrics);
    await node.stop();

    const fresh = await start('fresh');
    expect(await restore(fresh.rest)).toMatchObject({ phase: 'done' });
    await expectCopies(fresh.rest, ADMIN);
    expect(await (await call(fresh.rest, 'keys/new')).text()).toBe('new');
  });

  /** Both ways to restore the backup into a new node. */
  const RESTORES = {
    'through the log': async (): Promise<Member> => {
      const node = await start('fresh');
      expect(await restore(node.rest)).toMatchObject({ phase: 'done', keys: restoredKeys });
      return node;
    },
    'from its files': (): Promise<Member> => {
      const dataDir = join(directory.path, 'fresh/data');
      const words = [CLI_MAIN, 'restore', '--data-dir', dataDir];
      const output = execFileSync(process.execPath, words, { env: settings(), stdio: 'pipe' });
      expect(String(output)).toContain(`Restored ${restoredKeys} keys`);
      return start('fresh');
    },
  };

  // Where a release has both kinds of store, CI restores each of them in one way.
  const hasBothKinds = STORES.filter(({ release }) => release === store.release).length > 1;
  const wayInCi: keyof typeof RESTORES =
    store.kind === 'plain' ? 'through the log' : 'from its files';

  test.each(Object.entries(RESTORES).filter(([way]) => !IS_CI || !hasBothKinds || way === wayInCi))(
    'its backup restores %s, with the log after it, its users and its definitions',
    async (_, restored) => {
      const node = await restored();
      await expectCopies(node.rest, ADMIN);
      expect(await versionsAndTimes(node)).toEqual(await versionsAndTimes(await start()));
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
      if (later === undefined) return;
      await untilLaterIndexed(node.rest);
      expect(await readLaterDefinitions(node.rest)).toMatchObject(
        withoutFields(later.definitions, CHANGED_BY_RESTORE),
      );
      if (claims === undefined) return;
      expect(await readClaims(node.rest)).toMatchObject(withoutFields(claims, CHANGED_BY_RESTORE));
      if (foldersAndOrder === undefined) return;
      await untilOrdered(node.rest);
      expect(await readFoldersAndOrder(node.rest)).toMatchObject(
        withoutFields(foldersAndOrder, CHANGED_BY_RESTORE),
      );
    },
  );

  // An export has the same format whether or not its store is encrypted.
  if (store.kind === 'plain') {
    test('its export is imported', async () => {
      const node = await start('fresh');
      const words = [
        CLI_MAIN,
        'import',
        join(directory.path, 'export.jsonl'),
        '--endpoints',
        node.rest,
      ];
      execFileSync(process.execPath, words, { env: oldClock, stdio: 'pipe' });
      const ofOneNamespace = durableKeys.filter((key) => !key.includes('namespace='));
      await expectCopies(node.rest, null, ofOneNamespace);
    });
  }
});

test.each(releasesWith('restored'))(
  '%s: restored keys keep their versions and times',
  async (release) => {
    const { timeMs, answers } = unpackNamedStore<Pick<Recording, 'timeMs' | 'answers'>>(
      release,
      'restored',
      directory.path,
    );
    const env = { ...clockAt(timeMs), KVSTORE_BACKUP_TYPE: 'none' };
    const { rest } = await Member.start({ dataDir: directory.path, env });
    expect(await readRestoredStore(rest)).toMatchObject(answers);
    // A key that has replaced a live one is one version ahead. From 0.7.0 on, the recorder first
    // overwrites that key, because a restore skips equal ones.
    const version = RELEASED_LEVELS[release] > RELEASED_LEVELS.b06a07b4 ? 5 : 4;
    expect(answers['keys']?.body).toMatchObject({
      entries: [{ version: 3 }, { version }, { version }],
    });
  },
);

/** What the segments of a stopped node hold of the records of levels 28 and 30. */
async function inspectSegments() {
  const segments = await openStore(join(directory.path, 'data/standalone'), undefined);
  const countOf = (kind: number): number => {
    const bounds = {
      from: Uint8Array.of(Space.system, kind),
      to: Uint8Array.of(Space.system, kind + 1),
    };
    return Array.from(segments.scan(bounds)).length;
  };
  const large = Array.from(segments.scan({ from: Uint8Array.of(0), to: Uint8Array.of(255) })).find(
    ({ value }) => Buffer.from(value).includes(LARGE_VALUE),
  );
  const found = {
    headBytes: large && segments.newestHead(large.key, large.key.length)?.bytes.length,
    counters: countOf(System.folderUsage),
    droppedQuotas: countOf(System.droppedFolderUsage),
  };
  await segments.close();
  return found;
}

test.each(releasesWith('interrupted'))(
  '%s: quotas for folders finish their counting, and keep the usage of an upload',
  async (release) => {
    const { timeMs } = unpackNamedStore(release, 'interrupted', directory.path);
    const before = await inspectSegments();
    // Since 0.6.0, a reference with a trailer has a shorter head.
    const headBytes = release === '5aa8b6ef' ? 88 : 79;
    expect(before).toMatchObject({ headBytes, droppedQuotas: 1 });
    expect(before.counters).toBeLessThan(FOLDERS);

    const options = { dataDir: directory.path, env: clockAt(timeMs) };
    const node = await Member.start(options);
    await eventually('the keys are counted', async () => {
      return (await readFolder(node.rest, 'orgs/1/', '0')).counting !== true;
    });
    const usageOfFiles = async (folder: string) =>
      (await readFolder(node.rest, 'files/', folder)).usage;
    expect(await usageOfFiles('bea')).toMatchObject({ used_keys: 0, upload_bytes: UPLOADED_BYTES });
    const large = node.url('files/ann/large');
    expect(await (await fetch(large)).text()).toBe(LARGE_VALUE);
    // The size of the replaced value comes from the head in its reference.
    expect((await fetch(large, { method: 'PUT', body: '' })).ok).toBe(true);
    expect(await usageOfFiles('ann')).toMatchObject({ used_bytes: 'files/ann/large'.length });
    await node.stop();
    // No request shows that, so the node runs again if it was stopped too early.
    await eventually('the counters of the deleted quota are removed', async () => {
      if ((await inspectSegments()).droppedQuotas === 0) return true;
      await (await Member.start(options)).stop();
      return false;
    });
    // Two more folders are below `files/`.
    expect(await inspectSegments()).toMatchObject({ counters: FOLDERS + 2 });
  },
);
