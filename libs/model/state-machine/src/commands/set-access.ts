/**
 * Replaces the document of the access rules (`access-rules.ts`), unless it has changed since the
 * sender read it (compare-and-swap). The namespace is used only for routing.
 *
 *   u64 revision of the rules that it replaces (0: there are none) · u32+document
 */
import type { Revision } from '@kvstore/std';
import { ACCESS_DOCUMENT_BYTES_MAX } from '../access-rules.ts';
import { utf8Length } from '../records/fixed-fields.ts';
import { rejected, RejectCode } from '../outcomes/outcome.ts';
import { keyWriteBytesMax } from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { Write } from './write.ts';

export interface SetAccessCommand extends Write {
  readonly kind: 'set-access';
  readonly replaces: number;
  readonly document: Uint8Array;
}

const PRINCIPAL_BYTES_MAX = 255;
/**
 * The command has no key. With an empty key and no conditions, `keyWriteBytesMax` counts only the
 * fields that all writes share.
 */
const NO_KEY = new Uint8Array(0);

export const setAccess: WriteType<SetAccessCommand> = {
  number: 19,
  requiredLevel: () => 7,
  bytesMax: ({ document }) => keyWriteBytesMax(NO_KEY, []) + document.length,
  encode: (writer, { replaces, document }) => void writer.u64(replaces).bytes32(document),
  decode: (reader, origin) => ({
    kind: 'set-access',
    ...origin,
    idempotencyKey: undefined,
    // Unused: a digest is compared only for a command with an idempotency key.
    digest: 0,
    replaces: reader.u64(),
    document: reader.bytes32(),
  }),
  // Returns the violated rule, or undefined if the command is valid.
  invalidReason({ document, principal }) {
    if (utf8Length(principal) > PRINCIPAL_BYTES_MAX) return 'a principal has at most 255 bytes';
    return document.length > ACCESS_DOCUMENT_BYTES_MAX
      ? `access rules have at most ${ACCESS_DOCUMENT_BYTES_MAX} bytes`
      : undefined;
  },
  apply({ access, revision }, { replaces, document, principal }) {
    const { revision: current } = access;
    if (replaces !== current) {
      const detail = `the access rules have revision ${current}, not ${replaces}`;
      // A rejection normally describes a key. Here its `version` field carries the current revision
      // of the rules, and `modRevision` is a placeholder.
      const actual = { modRevision: 0 as Revision, version: current };
      return rejected(RejectCode.conditionFailed, revision, detail, actual);
    }
    return { kind: 'access-set', access: access.replace(document, principal) };
  },
};
