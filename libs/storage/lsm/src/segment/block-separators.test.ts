import { compareBytes, encodeUtf8, SeededRandom } from '@kvstore/std';
import { BlockIndex, encodeBlockIndex } from './block-index.ts';
import { BlockSeparators } from './block-separators.ts';

test('separators find the block of every key, also of one that is a prefix of others', () => {
  const random = new SeededRandom(1);
  const word = (): string =>
    Array.from({ length: random.below(6) }, () => 'ab\0'[random.below(3)]).join('');
  for (let round = 0; round < 300; round++) {
    const prefix = word();
    const names = new Set(Array.from({ length: 1 + random.below(40) }, () => prefix + word()));
    const keys = [...names].map((name) => encodeUtf8(name)).toSorted(compareBytes);
    const blocks: Uint8Array[][] = [];
    while (keys.length > 0) blocks.push(keys.splice(0, 1 + random.below(3)));
    const index = encodeBlockIndex(
      blocks.map((own) => ({ bytes: 1, entries: 1, firstKey: own[0]!, lastKey: own.at(-1)! })),
    );
    const separators = new BlockSeparators(new BlockIndex(index));
    expect(blocks.flat().map((key) => separators.blockOf(key))).toEqual(
      blocks.flatMap((own, block) => own.map(() => block)),
    );
  }
});
