/**
 * A mirror copies another store, its source, by applying a sequence of items. This file defines
 * their format. The source encodes most items, and the mirror's gateway passes them on unread. So
 * this is also the format between two clusters.
 *
 * Normally the items are changes of keys, followed by a `commit`. A large value comes as `chunk`
 * items and then a `put-chunks`. A full copy of all keys has four steps: `copy`, pages of puts that
 * each end with `copied`, `sweep` items that delete leftover keys, and `copy-end`.
 *
 * The mirror "stages" each change, in this same format, until the next `commit` or `copied`. The
 * kinds from `progress` on carry no keys, but the mirror's status and the source's settings.
 */
import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
  Field,
  layout,
  listToEnd,
  optional,
  union,
  type ValueOf,
  variant,
} from '@kvstore/std';
import { readAttribution, writeAttribution } from '../authors/attribution.ts';
import type { Content } from '../commands/content.ts';
import {
  KEY,
  readContent,
  readExtras,
  writeContent,
  writeExtras,
} from '../commands/wire-fields.ts';
import { DEFINITION_ID } from '../features/definition-table.ts';
import { KEPT_CREATION_LEVEL } from '../feature-level.ts';
import type { UserKey } from '../keys/ordered-keys.ts';
import { RETENTION_RULE } from '../history/retention.ts';

export interface MirroredContent extends Omit<Content, 'ttlMs' | 'lease'> {
  readonly expiresAt: number | undefined;
}

const USER_KEY = { namespace: Field.name8, key: KEY };
const PUT = {
  ...USER_KEY,
  content: layout({ read: readMirroredContent, write: writeMirroredContent }),
};
/** The content has an empty value. `checksum` is the CRC-32C of the whole value. */
const CHUNKED_PUT = { ...PUT, bytes: Field.u64, checksum: Field.u32 };

export type MirrorItem = ValueOf<typeof MIRROR_ITEM>;
const MIRROR_ITEM = union('unknown item of a mirror', {
  put: variant(0, PUT),
  /** The value consists of the chunks received since the previous `put-chunks` item. */
  'put-chunks': variant(1, CHUNKED_PUT),
  /**
   * The form in which the mirror stages a `put-chunks`. The value's chunks are stored under the id
   * `upload`, which keeps them apart from the chunks of the next value.
   */
  'put-upload': variant(13, { ...CHUNKED_PUT, upload: Field.u64 }),
  delete: variant(2, { ...USER_KEY, hasExpired: Field.flag }),
  chunk: variant(3, { namespace: Field.name8, bytes: Field.bytes32 }),
  /** All changes up to this revision of the source have been received. */
  commit: variant(4, { revision: Field.revision }),
  /** A `commit` whose changes have an author or a message. From feature level 34 on. */
  'attributed-commit': variant(14, {
    revision: Field.revision,
    attribution: layout({ read: readAttribution, write: writeAttribution }),
  }),
  /** A full copy of the keys as of this revision of the source begins. */
  copy: variant(5, { revision: Field.revision }),
  /** Ends one page of a full copy. `place` is the position at which the source continues. */
  copied: variant(6, { place: Field.text16 }),
  /**
   * Deletes up to 1,000 of the mirror's keys that the full copy has not written. The outcome says
   * where to continue.
   */
  sweep: variant(7, { namespace: Field.name8, from: Field.bytes16 }),
  'copy-end': variant(8, {}),
  progress: variant(9, {
    sourceRevision: Field.revision,
    /** The last time at which the source had nothing newer than the mirror. */
    syncedAt: Field.u64,
    /**
     * 0 until the source is demoted and all its writes are copied. From then on, the source's
     * `turn` (count of claims and role changes) as of the demotion.
     */
    drained: Field.u64,
    problem: Field.text16,
  }),
  access: variant(10, { document: Field.bytes32 }),
  retention: variant(11, { rule: RETENTION_RULE }),
  /** Without a body, the definition is deleted. */
  definition: variant(12, { id: DEFINITION_ID, body: optional(Field.bytes32) }),
});

/**
 * A change to one key. The mirror first "stages" the change: stores it without applying it. All
 * staged changes take effect together at the next `commit` or `copied` item.
 */
export type MirroredChange = Extract<MirrorItem, UserKey>;

export const MIRROR_ITEMS = listToEnd(MIRROR_ITEM);
export const writeMirrorItem = MIRROR_ITEM.write;
/** Throws `DecodeError`. Byte strings in the result are views into the input. */
export const decodeMirrorItems = MIRROR_ITEMS.decode;

function writeMirroredContent(writer: ByteWriter, mirrored: MirroredContent): void {
  const { value, contentType, tags, contentEncoding, expiresAt, keptCreateRevision } = mirrored;
  const content = {
    value,
    contentType,
    tags,
    contentEncoding,
    keptCreateRevision,
    ttlMs: expiresAt,
  };
  writeContent(writer, content);
  writeExtras(writer, content);
}

/**
 * Mirrored content reuses the encoding of a put, with the expiry time in the field `ttlMs`. That
 * encoding can also express a lease, 'keep' or the metadata of a restore, which are invalid here.
 */
function readMirroredContent(reader: ByteReader): MirroredContent {
  const content = readExtras(reader, readContent(reader), KEPT_CREATION_LEVEL);
  const { value, contentType, tags, contentEncoding, ttlMs: expiresAt, lease } = content;
  if (expiresAt === 'keep' || lease !== undefined) throw new DecodeError('a mirrored lease');
  if (content.restored !== undefined) throw new DecodeError('unknown flags of a content');
  const mirrored = { value, contentType, tags, contentEncoding, expiresAt };
  const { keptCreateRevision } = content;
  return keptCreateRevision === undefined ? mirrored : { ...mirrored, keptCreateRevision };
}
