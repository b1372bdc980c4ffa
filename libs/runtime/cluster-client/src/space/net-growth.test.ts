import type { WriteRequest } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { freesWhatItStores } from './net-growth.ts';

/** The bytes of each key, with its value. */
const STORED: Readonly<Record<string, number>> = { a: 10, b: 100 };

const del = (key: string) => ({ kind: 'delete', key: encodeUtf8(key) });
const put = (key: string, bytes: number) => ({
  kind: 'put',
  key: encodeUtf8(key),
  value: new Uint8Array(bytes - key.length),
  tags: [],
});
const branch = (...failure: readonly object[]) => ({ kind: 'branch', success: [], failure });

test.each([
  ['a move', [del('a'), put('z', 10)], true],
  ['a move that grows', [del('a'), put('z', 11)], false],
  ['a move from a missing key', [del('y'), put('z', 1)], false],
  ['one key that is deleted twice', [del('a'), del('a'), put('z', 11)], false],
  ['a key that is deleted and written again', [del('a'), put('a', 10)], false],
  ['a smaller value', [put('b', 99)], true],
  ['a value of the same size', [put('b', 100)], false],
  ['an uploaded value', [del('b'), { ...put('z', 1), uploaded: {} }], false],
  ['a nested put that grows', [del('a'), branch(put('z', 11))], false],
  ['a delete that may not be carried out', [branch(del('b')), put('z', 1)], false],
])('decides on %s', async (_, steps, expected) => {
  for (const branches of [
    { success: steps, failure: [] },
    { success: [], failure: steps },
  ]) {
    const request = { kind: 'transaction', ...branches } as unknown as WriteRequest;
    const storedBytes = async (key: Uint8Array) => STORED[decodeUtf8(key)] ?? 0;
    expect(await freesWhatItStores(request, storedBytes)).toBe(expected);
  }
});
