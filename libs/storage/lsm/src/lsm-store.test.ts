import { MemoryEngineFiles, openMemoryStore, positionAt } from '@kvstore/testing';
import { encodeUtf8, LOG_START } from '@kvstore/std';
import { WHOLE_KEYS } from './key-rules.ts';
import { type LsmStore } from './lsm-store.ts';
import { SegmentError } from './segment/segment-error.ts';

const damage = new SegmentError('SEGMENT_CORRUPT', '1.segment', 'SHA-256 is another one');

describe('damage that is found while a store opens', () => {
  const fatal: Error[] = [];
  let files: MemoryEngineFiles;
  const open = (setsAside: boolean): Promise<LsmStore> =>
    openMemoryStore({
      files,
      setsAside,
      keys: WHOLE_KEYS,
      onFatal: (error) => void fatal.push(error),
    });

  beforeEach(async () => {
    files = new MemoryEngineFiles();
    const store = await open(true);
    store.put(encodeUtf8('a'), encodeUtf8('1'));
    store.endEntry(positionAt(1), 10);
    await store.close();
    files.damage = damage;
  });
  afterEach(() => expect(fatal).toEqual([]));

  test('sets the existing data aside', async () => {
    const store = await open(true);
    expect(store.damage).toBe(damage);
    expect(store.applied).toEqual(LOG_START);
    expect(files.aside?.segments).toHaveLength(1);
    await store.close();
  });

  test('makes opening fail where no other storage has the data', async () => {
    await expect(open(false)).rejects.toBe(damage);
    expect(files.aside).toBeUndefined();
  });
});
