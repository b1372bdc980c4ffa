/** A standby and a new member whose volumes are too small for their copy: reads go on, a held lock stays held, and writes come back. */
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { freePort } from '@kvstore/testing';
import { killLeftovers, Member } from '../../support/member.ts';
import { FILLED_PREFIX } from './fillings.ts';
import { onEachShape, SMALL_FILES, write } from './own-work.ts';
import { ONE_NODE, SmallStore, THREE_NODES } from './small-store.ts';

afterAll(killLeftovers);

onEachShape({ inCi: ONE_NODE })(
  'the copy of a standby waits, and can be given up',
  async (shape) => {
    await using store = new SmallStore(shape, 160);
    const env = { KVSTORE_MIRROR_PEER: `http://127.0.0.1:${await freePort()}` };
    const source = await Member.start({ dataDir: join(store.path, 'source'), env });
    await write(new KvClient(source.rest), 170);
    await store.start({ KVSTORE_MIRROR_PEER: source.rest });
    const { output } = await store.run('mirror', 'follow', '--wait');
    expect(output).toContain('The disk of this store is full');
    await store.untilWarning(/the copy of this standby.*mirror promote --force --incomplete/);
    await store.succeed('mirror', 'promote', '--force', '--incomplete');
    await source.kill();
    const expectUndisturbed = await store.startBystander();
    await store.compactUntil(
      'the keys are deleted',
      async () => (await store.run('del', '--prefix', FILLED_PREFIX)).code === 0,
    );
    await store.compactUntilWritable();
    await expectUndisturbed();
  },
);

onEachShape({ inCi: THREE_NODES })(
  'the snapshot for a joining member waits, and shows as its fault',
  async (shape) => {
    await using store = new SmallStore(shape, shape.isShared ? 200 : 400);
    const joiner = `node-${shape.nodes + 1}`;
    if (!shape.isShared) store.mount(joiner, 100);
    await store.start({ KVSTORE_LOG_RESERVE: '0', ...SMALL_FILES });
    const expectUndisturbed = await store.startBystander();
    await write(store.kv, shape.isShared ? 85 : 150);
    const adding = store.cluster.command('add', joiner);
    await store.untilWarning(new RegExp(`the snapshot for ${joiner} needs about.*member remove`));
    expect(await store.succeed('status')).toMatch(new RegExp(`${joiner}.*has a full disk`));
    await store.succeed('member', 'remove', joiner);
    await adding;
    await store.compactUntilWritable();
    await expectUndisturbed();
  },
);
