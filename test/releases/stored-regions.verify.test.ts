/** Regions that a release has set up keep working after the upgrade. */
import { join } from 'node:path';
import { decodeIndexState } from '../../libs/features/src/indexes/apply/index-state.ts';
import { Space, System } from '../../libs/model/state-machine/src/keys/ordered-keys.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { withoutFields } from './records/every-definition.ts';
import { type Answers, senderTo } from './records/every-record.ts';
import {
  clockAt,
  recording,
  RELEASES_WITH_DEFINITIONS,
  releasesWith,
  storeSettings,
  unpackNamedStore,
  unpackStore,
} from './fixtures.ts';
import { openStore } from './open-store.ts';
import { PROMOTED, readPromotedStore } from './records/promoted-store.ts';
import {
  agreedFailover,
  type RegionOptions,
  startPair,
  startRegion,
  startWithFailover,
  untilCopied,
} from './records/regions.ts';

const directory = directoryForEachTest();

// Only the encrypted store is tested. The plain store of a release has the same records, and the
// other regions are plain in both.
describe.each(RELEASES_WITH_DEFINITIONS)('%s, encrypted', (release) => {
  const store = { release, kind: 'encrypted' } as const;
  const { timeMs, definitions } = recording(store);
  let options: RegionOptions;

  beforeEach(() => {
    const dataDir = directory.path;
    unpackStore(store, dataDir);
    options = { dataDir, env: clockAt(timeMs), primaryEnv: storeSettings(dataDir, store.kind) };
  });

  test('its standby follows again, with the same lock at the witness', async () => {
    const { primary, standby } = await startWithFailover(options);
    expect(await agreedFailover(primary, standby)).toMatchObject(
      withoutFields(definitions!.regions, /^revision$/),
    );
    await senderTo(primary.rest)('PUT', 'keys/new', { body: 'new' });
    await untilCopied(standby, 'new');
  });

  test('the backlog of its active-active namespace reaches the other region', async () => {
    const { peer } = await startPair(options, 'partner');
    await untilCopied(peer, 'unsent', 'carts');
  });
});

test.each(releasesWith('promoted'))(
  '%s: an inherited index stays unique, and a namespace from an older disk stays stopped',
  async (release) => {
    const dataDir = directory.path;
    const recorded = unpackNamedStore<Answers>(release, 'promoted', dataDir);
    const segments = await openStore(join(dataDir, PROMOTED, 'data/standalone'), undefined);
    const from = Uint8Array.of(Space.system, System.indexState);
    const to = Uint8Array.of(Space.system, System.indexState + 1);
    const indexes = Array.from(segments.scan({ from, to }), ({ value }) => decodeIndexState(value));
    await segments.close();
    expect(indexes).toMatchObject([{ phase: 'ready', isInherited: true }]);

    const { rest } = await startRegion({ dataDir }, PROMOTED);
    const answers = await readPromotedStore(rest);
    expect(answers).toMatchObject(withoutFields(recorded, /^detail$/));
    expect(JSON.stringify(answers)).toContain('an older copy of its disk');
  },
);
