import { logTimeMs, revision } from '@kvstore/std';
import { tagBytesOf } from '../keys/key-change.ts';
import { LazyRecord } from './lazy-record.ts';
import { KEY_RULES } from '../keys/ordered-keys.ts';
import {
  coversAttributes,
  decodeRecord,
  encodeValueRecord,
  readLiveVersion,
  readValueLength,
} from './stored-record.ts';

const PLAIN = {
  modRevision: revision(9),
  createRevision: revision(3),
  version: 2,
  createdAt: logTimeMs(1_000),
  updatedAt: logTimeMs(2_000),
  expiresAt: undefined,
  contentType: 'text/plain',
  tags: [{ name: 'a', value: 'b'.repeat(200) }],
  value: new Uint8Array(2_000).fill(0xff),
};
const CHUNKED = {
  value: new Uint8Array(0),
  checksum: 7,
  chunks: { upload: 5, count: 4, bytes: 1e6 },
};

test.each([
  ['no attribute', {}],
  ['a lease', { lease: 12, leaseAlias: 7n }],
  ['every attribute', { ...CHUNKED, lease: 12, contentEncoding: 'zstd' }],
])('the head of a record with %s has the fields that a write needs', (_, attributes) => {
  const record = encodeValueRecord({ ...PLAIN, ...attributes });
  const head = record.slice(0, KEY_RULES.valueHeads.bytes);
  expect(coversAttributes(head)).toBe(true);
  expect(readLiveVersion(head)).toEqual(readLiveVersion(record));
});

test('a head is not used if a long content encoding pushes the lease beyond it', () => {
  const record = encodeValueRecord({ ...PLAIN, lease: 12, contentEncoding: 'x'.repeat(40) });
  expect(coversAttributes(record.slice(0, KEY_RULES.valueHeads.bytes))).toBe(false);
});

test.each([
  ['no tags', { tags: [] }, false],
  ['a long tag', {}, false],
  [
    'tags beyond ASCII, and an empty one',
    {
      tags: [
        { name: 'é', value: '😀' },
        { name: 'b', value: '' },
      ],
    },
    false,
  ],
  ['no content type', { contentType: '' }, false],
  ['attributes', { lease: 12, leaseAlias: 7n, contentEncoding: 'zstd' }, false],
  ['a content type beyond its trailer', { contentType: 'x'.repeat(200) }, true],
  ['attributes beyond its head', { contentEncoding: 'x'.repeat(40) }, true],
  ['a small value in chunks', { ...CHUNKED, chunks: { upload: 5, count: 1, bytes: 9 } }, true],
])('the size of the tags is exact for a record with %s', (_, attributes, needsWhole) => {
  const fields = { ...PLAIN, ...attributes };
  const { record, wasLoaded } = inValueFile(encodeValueRecord(fields));
  expect({ tagBytes: record.tagBytes, wasLoaded: wasLoaded() }).toEqual({
    tagBytes: tagBytesOf(fields.tags),
    wasLoaded: needsWhole,
  });
});

test.each([
  ['short tags', { tags: [{ name: 'a', value: 'b' }] }, false],
  ['attributes', { tags: [], lease: 12, leaseAlias: 7n, contentEncoding: 'zstd' }, false],
  ['tags beyond its trailer', {}, true],
  ['attributes beyond its head', { tags: [], contentEncoding: 'x'.repeat(40) }, true],
])('the outline of a record with %s lacks only the value', (_, attributes, needsWhole) => {
  const fields = { ...PLAIN, ...attributes };
  const { record, wasLoaded } = inValueFile(encodeValueRecord(fields));
  expect(decodeRecord(record.outline)).toEqual({
    kind: 'value',
    ...fields,
    value: new Uint8Array(0),
    chunks: { upload: 0, count: 0, bytes: 2_000 },
  });
  expect(wasLoaded()).toBe(needsWhole);
});

function inValueFile(whole: Uint8Array) {
  const { headerBytes, bytesMax } = KEY_RULES.valueTrailers;
  let wasLoaded = false;
  const record = new LazyRecord({
    head: whole.slice(0, KEY_RULES.valueHeads.bytes),
    trailer: whole.slice(headerBytes + readValueLength(whole)).slice(0, bytesMax),
    length: whole.length,
    load() {
      wasLoaded = true;
      return whole;
    },
  });
  return { record, wasLoaded: () => wasLoaded };
}
