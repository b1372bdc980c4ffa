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
 * last four kinds below carry no keys, but the mirror's status and the source's settings.
 *
 * `commands/wire-fields.ts` defines `content` and `extras`.
 *
 *   item: u8 kind
 *     put         u8+namespace · u16+key · content · extras; the ttl field holds the expiry log time
 *     put-chunks  the same, with an empty value · u64 bytes · u32 CRC-32C
 *     put-upload  the same · u64 upload. Only among the staged items of a mirror
 *     delete      u8+namespace · u16+key · u8 has expired
 *     chunk       u8+namespace · u32+bytes
 *     commit      u64 revision of the source
 *     attributed-commit  the same · attribution (`authors/attribution.ts`), from feature level 34 on
 *     copy        u64 revision of the source
 *     copied      u16+place
 *     sweep       u8+namespace · u16+from
 *     copy-end
 *     progress    u64 revision of the source · u64 synced at · u64 drained · u16+problem
 *     access      u32+document
 *     retention   u64 age ms · u64 revisions
 *     definition  id · u8 exists · [u32+body]
 */
import {
  assertNever,
  ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeName,
  encodeUtf8,
  type Revision,
  revision,
} from '@kvstore/std';
import { type Attribution, readAttribution, writeAttribution } from '../authors/attribution.ts';
import type { Content } from '../commands/content.ts';
import {
  readContent,
  readKey,
  readExtras,
  writeContent,
  writeExtras,
} from '../commands/wire-fields.ts';
import {
  type DefinitionId,
  readDefinitionId,
  writeDefinitionId,
} from '../features/definition-table.ts';
import { KEPT_CREATION_LEVEL } from '../feature-level.ts';
import type { UserKey } from '../keys/ordered-keys.ts';
import type { RetentionRule } from '../history/retention.ts';
import type { MirrorState } from './mirror-state.ts';

/**
 * A change to one key. The mirror first "stages" the change: stores it without applying it. All
 * staged changes take effect together at the next `commit` or `copied` item.
 */
export type MirroredChange = UserKey &
  (
    | { readonly kind: 'put'; readonly content: MirroredContent }
    /** The value consists of the chunks received since the previous `put-chunks` item. */
    | {
        readonly kind: 'put-chunks';
        readonly content: MirroredContent;
        readonly bytes: number;
        readonly checksum: number;
      }
    /**
     * The form in which the mirror stages a `put-chunks`. The value's chunks are stored under the
     * id `upload`, which keeps them apart from the chunks of the next value.
     */
    | {
        readonly kind: 'put-upload';
        readonly content: MirroredContent;
        readonly bytes: number;
        readonly checksum: number;
        readonly upload: number;
      }
    | { readonly kind: 'delete'; readonly hasExpired: boolean }
  );

export interface MirroredContent extends Omit<Content, 'ttlMs' | 'lease'> {
  readonly expiresAt: number | undefined;
}

export type MirrorItem =
  | MirroredChange
  | { readonly kind: 'chunk'; readonly namespace: string; readonly bytes: Uint8Array }
  /** All changes up to this revision have been received. */
  | { readonly kind: 'commit'; readonly revision: Revision }
  /** A `commit` whose changes have an author or a message. */
  | {
      readonly kind: 'attributed-commit';
      readonly revision: Revision;
      readonly attribution: Attribution;
    }
  /** A full copy of the keys as of this revision begins. */
  | { readonly kind: 'copy'; readonly revision: Revision }
  // Ends one page of a full copy. `place` is the position at which the source continues.
  | { readonly kind: 'copied'; readonly place: string }
  /**
   * Deletes up to 1,000 of the mirror's keys that the full copy has not written. The outcome says
   * where to continue.
   */
  | { readonly kind: 'sweep'; readonly namespace: string; readonly from: Uint8Array }
  | { readonly kind: 'copy-end' }
  | ({ readonly kind: 'progress' } & Progress)
  | { readonly kind: 'access'; readonly document: Uint8Array }
  | { readonly kind: 'retention'; readonly rule: RetentionRule }
  /** Without a body, the definition is deleted. */
  | {
      readonly kind: 'definition';
      readonly id: DefinitionId;
      readonly body: Uint8Array | undefined;
    };

/**
 * `syncedAt` is the last time at which the source had nothing newer than the mirror. `drained` is 0
 * until the source is demoted and all its writes are copied. From then on, it holds the source's
 * `turn` (count of claims and role changes) as of the demotion.
 */
type Progress = Pick<MirrorState, 'sourceRevision' | 'syncedAt' | 'drained' | 'problem'>;

/** The index in this list is the kind's number on the wire. */
const KINDS = [
  'put',
  'put-chunks',
  'delete',
  'chunk',
  'commit',
  'copy',
  'copied',
  'sweep',
  'copy-end',
  'progress',
  'access',
  'retention',
  'definition',
  'put-upload',
  'attributed-commit',
] as const;

export function writeMirrorItem(writer: ByteWriter, item: MirrorItem): void {
  writer.u8(KINDS.indexOf(item.kind));
  switch (item.kind) {
    case 'put':
    case 'put-chunks':
    case 'put-upload': {
      const { value, contentType, tags, contentEncoding, expiresAt, keptCreateRevision } =
        item.content;
      const content = {
        value,
        contentType,
        tags,
        contentEncoding,
        keptCreateRevision,
        ttlMs: expiresAt,
      };
      writeContent(writer.bytes8(encodeName(item.namespace)).bytes16(item.key), content);
      writeExtras(writer, content);
      if (item.kind !== 'put') writer.u64(item.bytes).u32(item.checksum);
      if (item.kind === 'put-upload') writer.u64(item.upload);
      return;
    }
    case 'delete':
      return void writer
        .bytes8(encodeName(item.namespace))
        .bytes16(item.key)
        .u8(Number(item.hasExpired));
    case 'chunk':
      return void writer.bytes8(encodeName(item.namespace)).bytes32(item.bytes);
    case 'commit':
    case 'copy':
      return void writer.u64(item.revision);
    case 'attributed-commit':
      return writeAttribution(writer.u64(item.revision), item.attribution);
    case 'copied':
      return void writer.bytes16(encodeUtf8(item.place));
    case 'sweep':
      return void writer.bytes8(encodeName(item.namespace)).bytes16(item.from);
    case 'copy-end':
      return;
    case 'progress':
      writer.u64(item.sourceRevision).u64(item.syncedAt).u64(item.drained);
      return void writer.bytes16(encodeUtf8(item.problem));
    case 'access':
      return void writer.bytes32(item.document);
    case 'retention':
      return void writer.u64(item.rule.ageMs).u64(item.rule.revisions);
    case 'definition':
      writeDefinitionId(writer, item.id);
      if (item.body === undefined) writer.u8(0);
      else writer.u8(1).bytes32(item.body);
      return;
    default:
      assertNever(item);
  }
}

/** Throws `DecodeError`. Byte strings in the result are views into `bytes`. */
export function decodeMirrorItems(bytes: Uint8Array): readonly MirrorItem[] {
  const reader = new ByteReader(bytes);
  const items: MirrorItem[] = [];
  while (reader.remaining > 0) items.push(readItem(reader));
  return items;
}

function readItem(reader: ByteReader): MirrorItem {
  const kind = KINDS[reader.u8()];
  switch (kind) {
    case 'put':
    case 'put-chunks':
    case 'put-upload': {
      const namespace = reader.name8();
      const key = readKey(reader);
      const content = readMirroredContent(reader);
      if (kind === 'put') return { kind, namespace, key, content };
      const chunkedPut = { namespace, key, content, bytes: reader.u64(), checksum: reader.u32() };
      return kind === 'put-chunks'
        ? { kind, ...chunkedPut }
        : { kind, ...chunkedPut, upload: reader.u64() };
    }
    case 'delete':
      return { kind, namespace: reader.name8(), key: readKey(reader), hasExpired: reader.flag() };
    case 'chunk':
      return { kind, namespace: reader.name8(), bytes: reader.bytes32() };
    case 'commit':
    case 'copy':
      return { kind, revision: revision(reader.u64()) };
    case 'attributed-commit':
      return { kind, revision: revision(reader.u64()), attribution: readAttribution(reader) };
    case 'copied':
      return { kind, place: decodeUtf8(reader.bytes16()) };
    case 'sweep':
      return { kind, namespace: reader.name8(), from: reader.bytes16() };
    case 'copy-end':
      return { kind };
    case 'progress':
      return {
        kind,
        sourceRevision: revision(reader.u64()),
        syncedAt: reader.u64(),
        drained: reader.u64(),
        problem: decodeUtf8(reader.bytes16()),
      };
    case 'access':
      return { kind, document: reader.bytes32() };
    case 'retention':
      return { kind, rule: { ageMs: reader.u64(), revisions: reader.u64() } };
    case 'definition':
      return {
        kind,
        id: readDefinitionId(reader),
        body: reader.flag() ? reader.bytes32() : undefined,
      };
    default:
      throw new DecodeError('unknown item of a mirror');
  }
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
