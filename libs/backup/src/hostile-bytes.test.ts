/** Feeds corrupt and foreign bytes to every decoder of this lib. */
import { join } from 'node:path';
import { hostileBytes } from '@kvstore/testing';
import { BackupError } from './backup-error.ts';
import { BackupKey } from './objects/backup-key.ts';
import { decodeObjectHeader, encodeObjectHeader, saltFor } from './objects/object-header.ts';
import { recordSchema } from './repository/backup-record.ts';
import { checkedFields, decodeCheckedJson, encodeCheckedJson } from './repository/checked-json.ts';
import { recordOf } from './repository/records.test-support.ts';

const corpus = join(import.meta.dirname, '../testdata/hostile');

hostileBytes('object header', {
  samples: [undefined, '0123456789abcdef'].map((keyId) =>
    encodeObjectHeader({ compression: 1, keyId, salt: saltFor('a/path') }),
  ),
  decode: (bytes) => decodeObjectHeader('a/path', bytes),
  encode: encodeObjectHeader,
  refusals: [BackupError],
  corpus,
});

const key = new BackupKey(new Uint8Array(32).fill(1));
const path = 'cluster/backups/record.json';

// Uses only part of a record, because each byte is damaged in many ways.
hostileBytes('checked json', {
  samples: [undefined, key].map((each) => encodeCheckedJson(path, { revision: 7 }, each)),
  decode: (bytes) => decodeCheckedJson(path, bytes, [key]),
  refusals: [BackupError],
  corpus,
});

test.each([
  ['id', '../../x'],
  ['time', 'yesterday'],
  ['revision', 2 ** 53],
  ['manifest', '../x'],
  ['files', [{ sha256: 'A'.repeat(64), bytes: 1 }]],
  ['position', { index: -1, term: 1, chain: 1 }],
])('a record with an unusable %s is refused, and the error names the field', (field, value) => {
  const record = { ...recordOf('2026-12-23T02:00:00Z', 7), [field]: value };
  expect(() => checkedFields(path, recordSchema, record)).toThrow(
    expect.objectContaining({
      code: 'DAMAGED',
      message: expect.stringContaining(`${path} has invalid fields: ${field}`) as unknown,
    }),
  );
});
