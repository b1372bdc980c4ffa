/**
 * Replaces the document of the access rules (`access-rules.ts`), unless it has changed since the
 * sender read it (compare-and-swap). The namespace is used only for routing.
 */
import { Field, type Revision, struct, type ValueOf } from '@kvstore/std';
import { ACCESS_DOCUMENT_BYTES_MAX } from '../access-rules.ts';
import { utf8Length } from '../records/fixed-fields.ts';
import { rejected, RejectCode } from '../outcomes/outcome.ts';
import { COMMON_BYTES_MAX } from './wire-fields.ts';
import { declaredCodec, type WriteType } from './write-type.ts';
import type { Write } from './write.ts';

const FIELDS = struct({
  /** The revision of the rules that the command replaces, or 0 if there are none. */
  replaces: Field.u64,
  document: Field.bytes32,
});

export interface SetAccessCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'set-access';
}

const PRINCIPAL_BYTES_MAX = 255;

export const setAccess: WriteType<SetAccessCommand> = {
  number: 19,
  requiredLevel: () => 7,
  bytesMax: ({ document }) => COMMON_BYTES_MAX + document.length,
  ...declaredCodec('set-access', FIELDS),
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
