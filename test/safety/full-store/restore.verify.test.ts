/** A restore on a volume that is too small for it: reads go on, a held lock stays held, and writes come back. */
import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { killLeftovers } from '../../support/member.ts';
import {
  CASE_MS_MAX,
  fillUntilRefused,
  MB,
  ONE_NODE,
  ONE_VOLUME,
  type Shape,
  SmallStore,
} from './small-store.ts';

const KEYS = 192;
const VALUE_BYTES = MB / 4;
const VOLUME_MB = 420;

afterAll(killLeftovers);

async function writeValues({ kv }: SmallStore): Promise<void> {
  for (let n = 0; n < KEYS; n++) await kv.put(`app/${n % 2}/${n}`, randomBytes(VALUE_BYTES));
}

/** Takes space with other files, until each member has so much free. Returns a function that frees it. */
function leaveFree(
  { dataDir }: SmallStore,
  { nodes, isShared }: Shape,
  megabytes: number,
): () => void {
  const volumes = isShared ? [''] : Array.from({ length: nodes }, (_, n) => `node-${n + 1}`);
  const paths = volumes.map((volume) => {
    const path = join(dataDir, volume, 'other-file');
    const freeBytes = megabytes * MB * (isShared ? nodes : 1);
    // The store writes meanwhile, so the space is measured again after each piece.
    let excess = 0;
    do {
      appendFileSync(path, Buffer.alloc(Math.min(excess, 8 * MB)));
      const { bavail, bsize } = statfsSync(join(dataDir, volume));
      excess = bavail * bsize - freeBytes;
    } while (excess > 0);
    return path;
  });
  return () => paths.forEach((path) => rmSync(path));
}

test.concurrent.each([ONE_NODE, ONE_VOLUME])(
  '$title: it is refused first, or waits and can be cancelled, and finishes when there is room',
  async (shape) => {
    await using store = new SmallStore(shape, VOLUME_MB);
    mkdirSync(join(store.path, 'backups'));
    await store.start({
      KVSTORE_MEMTABLE_SIZE: '8MB',
      KVSTORE_BACKUP_FOLDER: join(store.path, 'backups'),
      KVSTORE_BACKUP_VERIFY: 'false',
    });
    const expectUndisturbed = await store.startBystander();
    const { kv } = store;
    await writeValues(store);
    const wanted = (await kv.get('app/1/99'))?.bytes();
    const { id } = JSON.parse(await store.succeed('backup', 'now', '-o', 'json')) as { id: string };
    await writeValues(store);
    const words = ['backup', 'restore', '--backup', id, '--prefix', 'app/', '--replace'];
    const stateOf = async () => (await kv.call('BackupList', {})).backups?.restore;

    // The logs give up their reserves when space gets short, so it is taken more than once.
    const leaveLittle = () => leaveFree(store, shape, shape.isShared ? 80 : 125);
    let free = leaveLittle();
    await eventually('the dry run is refused', async () => {
      leaveLittle();
      // While writers are refused, any restore is. That ends when the logs have shrunk.
      if ((await store.refusal()) !== '') return false;
      const { output } = await store.run(...words, '--dry-run');
      return /NO_SPACE/.test(output) && (await store.refusal()) === '';
    });
    leaveLittle();
    await eventually('writes are admitted', async () => (await store.refusal()) === '');
    const { revision } = await kv.put('probe', 'x');
    expect((await store.run(...words)).output).toMatch(
      /Nothing was changed: .* needs about .*NO_SPACE/,
    );
    expect((await kv.put('probe', 'x')).revision).toBe(revision + 1);
    free();

    // Other files take the space once the checks have passed.
    await eventually(
      'the dry run passes',
      async () => (await store.run(...words, '--dry-run')).code === 0,
    );
    const watch = kv.watch('app/', { fromRevision: revision, omitLarge: true });
    const started = kv.call('Restore', { backup: id, prefix: 'app/', replace: true });
    for await (const _ of watch) break;
    free = leaveFree(store, shape, 40);
    await started;
    const namesRestore = /a restore.*kvstore backup cancel/;
    await eventually('a refusal names the restore', async () => {
      leaveFree(store, shape, 40);
      return namesRestore.test(await store.refusal());
    });
    await store.untilWarning(namesRestore);
    await store.succeed('backup', 'cancel');
    await eventually('it has ended', async () => (await stateOf())?.phase === 'failed');
    expect(await kv.count('app/')).toBe(KEYS);
    expect(await store.succeed('backup', 'list')).toContain('was not finished');

    free();
    await eventually('writes resume', async () => (await store.refusal()) === '');
    await eventually('it is finished', async () => (await store.run(...words)).code === 0);
    expect((await stateOf())?.written_keys).toBeLessThan(KEYS);
    expect((await kv.get('app/1/99'))?.bytes()).toEqual(wanted);
    await expectUndisturbed();
  },
  CASE_MS_MAX,
);

test(
  'a full store refuses a restore that writes at once, and takes one that only deletes',
  async () => {
    await using store = new SmallStore(ONE_NODE, 200);
    mkdirSync(join(store.path, 'backups'));
    await store.start({
      KVSTORE_BACKUP_FOLDER: join(store.path, 'backups'),
      KVSTORE_BACKUP_VERIFY: 'false',
    });
    const { kv } = store;
    const { revision: first } = await kv.put('kept', 'x');
    await store.succeed('backup', 'now');
    const { revision: beforeRunaway } = await kv.put('kept', 'y');
    await store.succeed('backup', 'now');
    // The log gives up its reserve once it is archived, which admits writes again.
    for (let round = 0; round < 3; round++) {
      await fillUntilRefused(store);
      await store.succeed('backup', 'now');
    }
    await fillUntilRefused(store);
    const restore = (...words: string[]) => store.run('backup', 'restore', '--replace', ...words);

    const refused = await restore('--prefix', 'kept', '--literal', '--revision', `${first}`);
    expect(refused.output).toMatch(/Nothing was changed: .*NO_SPACE/);
    expect(await store.succeed('backup', 'list')).not.toContain('was not finished');
    const typo = await restore('--prefix', 'typo/', '--revision', `${first}`);
    expect(typo.output).toContain('Check the prefix');

    expect(await restore('--all', '--revision', `${beforeRunaway}`)).toMatchObject({ code: 0 });
    expect(await kv.count('')).toBe(1);
  },
  CASE_MS_MAX,
);
