/** Tests recovery on the data of a real node, which was killed while its log was ahead of its storage. */
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { NodeDisk, openSegmentedLog } from '@kvstore/disk';
import { asStartError, systemClock, systemTimers } from '@kvstore/lifecycle';
import { acquireDirectoryLock } from '@kvstore/sqlite';
import { longTest, succeeds } from '@kvstore/testing';
import { killLeftovers, Member } from '../../../test/support/member.ts';
import { temporaryDirectory } from '../../../test/support/temporary-directory.ts';
import { mountTmpfs } from '../../../test/support/host/tmpfs.ts';
import { recover } from './recover.ts';
import type { RecoverOptions } from './recover-options.ts';

const FORMER_SECRET: unknown = expect.stringMatching(/^cluster-secret[.]before-/);

let template: ReturnType<typeof temporaryDirectory>;
let directory: ReturnType<typeof temporaryDirectory>;
let dataDir: string;

beforeAll(async () => {
  template = temporaryDirectory();
  const first = await Member.start({ dataDir: template.path });
  await put(first, 'stored');
  await first.stop();
  const second = await Member.start({ dataDir: template.path });
  await put(second, 'logged');
  await second.kill();
});
beforeEach(() => {
  directory = temporaryDirectory();
  dataDir = join(directory.path, 'data');
  cpSync(join(template.path, 'data'), dataDir, { recursive: true });
});
afterEach(async () => {
  await killLeftovers();
  directory.remove();
});
afterAll(() => template.remove());

/** Returns the revision. */
async function put(node: Member, key: string): Promise<number> {
  const answer = await fetch(node.url(key), { method: 'PUT', body: key });
  expect(answer.status).toBe(201);
  return Number(answer.headers.get('etag')?.replaceAll('"', ''));
}

const run = (options: Partial<RecoverOptions> = {}, move?: typeof renameSync): Promise<string> =>
  recover(
    {
      dataDir,
      from: undefined,
      withoutLog: false,
      isOlderCopy: false,
      isMember: false,
      isConfirmed: true,
      ...options,
    },
    move,
  );

async function refusal(options: Partial<RecoverOptions> = {}): Promise<string> {
  const before = contentOf(dataDir);
  const error = await run(options).then(
    (text) => new Error(`not refused: ${text}`),
    (thrown: unknown) => asStartError(thrown) ?? (thrown as Error),
  );
  expect(contentOf(dataDir)).toEqual(before);
  return `${error.message}. ${'remedy' in error ? String(error.remedy) : ''}`;
}

/** Every file with a hash of its content, except the empty files that only mark who uses a folder. */
function contentOf(folder: string): readonly string[] {
  const paths = existsSync(folder)
    ? readdirSync(folder, { recursive: true, encoding: 'utf8' })
    : [];
  const kept = paths.filter((path) => !path.endsWith('/lock'));
  return kept.toSorted().map((path) => {
    const isFile = statSync(join(folder, path)).isFile();
    const content = isFile ? readFileSync(join(folder, path)) : '';
    return `${path} ${createHash('sha256').update(content).digest('hex')}`;
  });
}

/** Returns the revision of a new write. */
async function expectServed(keys: Readonly<Record<string, number>>): Promise<number> {
  const node = await Member.start({ dataDir: directory.path });
  for (const [key, status] of Object.entries(keys)) {
    expect([key, (await fetch(node.url(key))).status]).toEqual([key, status]);
  }
  const revision = await put(node, 'new');
  await node.kill();
  return revision;
}

/** Converts the data directory to that of a cluster member with the same data. */
function asMember(name = 'node-1'): void {
  const identity = readFileSync(join(dataDir, 'standalone/identity.json'));
  for (const part of ['consensus', 'storage']) {
    writeFileSync(join(dataDir, 'standalone', part, 'identity.json'), identity);
  }
  rmSync(join(dataDir, 'standalone/identity.json'));
  renameSync(join(dataDir, 'standalone'), join(dataDir, name));
}

function change(path: string, offset: number): void {
  const bytes = readFileSync(join(dataDir, path));
  bytes[offset] = (bytes[offset] as number) ^ 1;
  writeFileSync(join(dataDir, path), bytes);
}

test('recovery reports its findings without changing anything, then serves all data under a new cluster id', async () => {
  asMember();
  const before = contentOf(join(dataDir, 'node-1'));
  const everything = contentOf(dataDir);
  const said = await run({ isConfirmed: false });
  expect(said).toMatch(/node-1 of cluster dev/);
  expect(said).toMatch(/storage +up to revision 1, 20/);
  expect(said).toMatch(/log +\d+ entr.* up to revision 2, 20/);
  expect(said).toContain(`kvstore recover --data-dir ${dataDir} --yes`);
  expect(contentOf(dataDir)).toEqual(everything);

  const done = await run();
  expect(contentOf(join(dataDir, 'before-recovery/node-1'))).toEqual(before);
  const [old, now] = ['before-recovery/node-1/consensus', 'standalone'].map(
    (path) =>
      JSON.parse(readFileSync(join(dataDir, path, 'identity.json'), 'utf8')) as {
        cluster_id: string;
      },
  );
  expect(now?.cluster_id).not.toBe(old?.cluster_id);
  expect(done).toContain(now?.cluster_id);
  // Nothing was lost, so the revisions continue without a gap.
  expect(await expectServed({ stored: 200, logged: 200 })).toBe(3);
  expect(contentOf(join(dataDir, 'before-recovery/node-1'))).toEqual(before);
});

test('for an older copy, recovery warns that writes may be missing, and keeps the flag in the suggested command', async () => {
  const said = await run({ isOlderCopy: true, isConfirmed: false });
  expect(said).toMatch(/may be missing +writes after/);
  expect(said).toContain('--older-copy --yes');
});

longTest()(
  'the volume of a Compose node gets the recipe for Compose, and is refused there without --member',
  async () => {
    rmSync(dataDir, { recursive: true });
    const env = { KVSTORE_CLUSTER: 'compose', KVSTORE_NODE_ID: 'node-2b' };
    const node = await Member.start({ dataDir: directory.path, env });
    await put(node, 'stored');
    await node.stop();
    asMember('node-2b');
    const command = `docker compose run --rm --no-deps consensus-2 recover --data-dir ${dataDir} --member --yes`;
    expect(await run({ isConfirmed: false })).toContain(`  docker compose down\n  ${command}\n`);
    expect(await refusal({ isInCompose: true })).toContain(command);
    expect(await run({ isInCompose: true, isMember: true })).toMatch(
      /docker compose up --detach.*\n.*kvstore member add NODE/,
    );
  },
);

test('on request, a member is recovered as a member, whose consensus and storage have the same identity', async () => {
  asMember('node-1');
  expect(await run({ isMember: true })).toMatch(/node-1 is now node-1 of a new cluster/);
  expect(readdirSync(join(dataDir, 'node-1')).toSorted()).toEqual([
    'consensus',
    'recovered.json',
    'storage',
  ]);
  const [consensus, storage] = ['consensus', 'storage'].map((part) =>
    readFileSync(join(dataDir, 'node-1', part, 'identity.json'), 'utf8'),
  );
  expect(storage).toBe(consensus);
});

longTest()('of storage alone it serves what storage had', async () => {
  asMember();
  rmSync(join(dataDir, 'node-1/consensus'), { recursive: true });
  expect(await run()).toMatch(/log +not used/);
  // The revision jumps, because clients may remember revisions of the lost writes.
  expect(await expectServed({ stored: 200, logged: 404 })).toBeGreaterThanOrEqual(1_000_000_002);
});

longTest()('interrupted between any two steps, nothing starts until it is run again', async () => {
  for (let steps = 0; ; steps++) {
    rmSync(dataDir, { recursive: true });
    cpSync(join(template.path, 'data'), dataDir, { recursive: true });
    let moved = 0;
    const cut = run({}, (from, to) => {
      if (moved++ === steps) throw new Error('power cut');
      renameSync(from, to);
    });
    const isDone = await succeeds(cut);
    if (isDone) {
      expect(steps).toBeGreaterThan(2);
      return;
    }
    if (steps > 0) {
      const { output } = await Member.startFails({ dataDir: directory.path });
      expect(output).toMatch(/^kvstore: a recovery of .* was interrupted.*recover.*--yes\n$/);
      expect(await run({ isConfirmed: false })).toContain('interrupted');
    }
    await run();
    expect(readdirSync(dataDir).toSorted()).toEqual([
      '.gitignore',
      'before-recovery',
      FORMER_SECRET,
      'standalone',
    ]);
    expect(readdirSync(join(dataDir, 'before-recovery'))).toContain('standalone');
    await expectServed({ stored: 200, logged: 200 });
  }
});

longTest()(
  'what a killed run has left is removed, and a second recovery keeps the first',
  async () => {
    mkdirSync(join(dataDir, 'recovery.new/storage/g0'), { recursive: true });
    writeFileSync(join(dataDir, 'recovery.new/storage/g0/manifest.db'), 'half');
    await run();
    await run();
    expect(readdirSync(dataDir).toSorted()).toEqual([
      '.gitignore',
      'before-recovery',
      'before-recovery-2',
      FORMER_SECRET,
      'standalone',
    ]);
    await expectServed({ stored: 200, logged: 200 });
  },
);

longTest()('a damaged log is refused, and left out on request', async () => {
  const logs = 'standalone/consensus/g0/log';
  const [segment] = readdirSync(join(dataDir, logs)).filter((name) => name.endsWith('.log'));
  change(join(logs, segment as string), 4_200);
  expect(await refusal()).toMatch(/standalone cannot be used: .*--without-log/);
  await run({ withoutLog: true });
  await expectServed({ stored: 200, logged: 404 });
});

describe('recovery refuses with a one-line reason and changes nothing, for', () => {
  test('a directory in use', async () => {
    const lock = acquireDirectoryLock(join(dataDir, 'standalone'));
    expect(await refusal()).toMatch(/standalone is in use .*Stop/);
    lock.release();
  });

  test('data of a later version', async () => {
    const path = join(dataDir, 'standalone/identity.json');
    const { checksum: _, ...identity } = JSON.parse(readFileSync(path, 'utf8')) as {
      checksum: number;
    };
    writeFileSync(path, JSON.stringify({ ...identity, format: 99 }));
    expect(await refusal()).toMatch(/has format 99/);
  });

  longTest()('a damaged identity, manifest or segment', async () => {
    const segments = 'standalone/storage/g0/segments';
    const [segment] = readdirSync(join(dataDir, segments));
    const files = [
      'standalone/identity.json',
      'standalone/storage/g0/manifest.db',
      join(segments, segment as string),
    ];
    for (const file of files) {
      const sound = readFileSync(join(dataDir, file));
      change(file, Math.floor(sound.length / 2));
      expect(await refusal()).toMatch(/damaged|cannot be read/);
      writeFileSync(join(dataDir, file), sound);
    }
    rmSync(join(dataDir, segments, segment as string));
    expect(await refusal()).toMatch(/damaged: .*missing/);
  });

  test('a storage that is fenced', async () => {
    writeFileSync(
      join(dataDir, 'standalone/storage/g0.fenced'),
      'g0.aside-20261224T000000Z\nit differs\n',
    );
    expect(await refusal()).toMatch(/must not be served: it differs.*g0\.fenced/);
  });

  test('folders that are not a data directory', async () => {
    expect(await refusal({ dataDir: join(dataDir, 'absent') })).toMatch(
      /cannot be read \(ENOENT\)/,
    );
    expect(await refusal({ dataDir: join(dataDir, 'standalone') })).toMatch(
      `specify its parent, --data-dir ${dataDir}`,
    );
    expect(await refusal({ from: 'node-9' })).toMatch(
      /no data in node-9\. Available folders: standalone/,
    );
    rmSync(join(dataDir, 'standalone'), { recursive: true });
    expect(await refusal()).toMatch(/is not a data directory/);
  });

  test('several nodes, without a choice', async () => {
    cpSync(join(dataDir, 'standalone'), join(dataDir, 'node-2'), { recursive: true });
    expect(await refusal()).toMatch(/several nodes \(node-2, standalone\).*--from/);
  });

  longTest()('a node that never served', async () => {
    rmSync(join(dataDir, 'standalone/storage/g0'), { recursive: true });
    rmSync(join(dataDir, 'standalone/consensus/g0/log'), { recursive: true });
    const log = await openSegmentedLog({
      disk: new NodeDisk(dataDir),
      directory: 'standalone/consensus/g0/log',
      label: 'dev/g0/node-1',
      clock: systemClock,
      timers: systemTimers,
    });
    await log.close();
    expect(await refusal()).toMatch(/this node never served/);
  });

  longTest()('a disk without enough free space', async () => {
    const whole = dataDir;
    const small = join(directory.path, 'small');
    mkdirSync(small);
    for (let megabytes = 36; ; megabytes += 16) {
      using _disk = mountTmpfs(small, `size=${megabytes}m`);
      cpSync(whole, small, { recursive: true });
      dataDir = small;
      const before = contentOf(small);
      const done = await run().catch((error: unknown) => error as Error);
      if (typeof done === 'string') {
        expect(megabytes).toBeGreaterThan(36);
        return;
      }
      expect([megabytes, asStartError(done)?.code]).toEqual([megabytes, 'DISK_FULL']);
      expect(contentOf(small)).toEqual(before);
    }
  });
});
