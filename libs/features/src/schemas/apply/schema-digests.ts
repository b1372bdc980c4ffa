/**
 * Ensures that writes were validated against the current schemas. Gateways do the validation,
 * because regular expressions and libraries are not deterministic enough for the state machine. The
 * state machine keeps only a digest of each namespace's schemas. A write names the digest of the
 * schemas that it was validated with, and is refused unless that digest is current.
 *
 * Exempt are writes that name `EXEMPT` instead of a digest, and kinds of command for which
 * `needsSchemaDigest` is false.
 *
 * A schema applies to a key prefix, but the check covers the whole namespace. This keeps writes in
 * order. Suppose that write A is refused after a schema change, and has to be retried. If a later
 * write B outside the prefix were not checked, B would be applied before A.
 *
 * Invariant: the digests depend only on the stored definitions. The digest of one or more schemas
 * never equals the reserved values `NO_SCHEMAS` (0) and `EXEMPT` (1).
 */
import {
  type Definition,
  type DefinitionTable,
  EXEMPT,
  needsSchemaDigest,
  NO_SCHEMAS,
  RejectCode,
  type Rejected,
  rejected,
  SCHEMAS_LEVEL,
  type Write,
} from '@kvstore/state-machine';
import { encodeUtf8, type Revision, xxh32 } from '@kvstore/std';

export const SCHEMA_KIND = 'value-schema';
const SCHEMA_DIALECT_LEVEL = 23;

type Digested = Pick<Definition, 'id' | 'body'>;

const HASH_MODULUS = 2 ** 52;
/**
 * The first bytes of a stored schema whose newest version uses dialect 2 or 3 of the validation
 * rules. (Dialect 3 is stored as dialect 2 with an extra flag.) Gateways below
 * `SCHEMA_DIALECT_LEVEL` cannot enforce such a schema.
 */
const DIALECT_2 = encodeUtf8('[{"dialect":2,');

/** The feature level from which a schema can be stored. */
export function levelOfSchema(body: Uint8Array | undefined): number {
  return DIALECT_2.every((byte, at) => body?.[at] === byte) ? SCHEMA_DIALECT_LEVEL : SCHEMAS_LEVEL;
}

/** Returns the digest of all schemas of one namespace. Their order does not matter. */
export function schemaDigest(schemas: readonly Digested[]): number {
  return combine(schemas.map(hashOf));
}

export class SchemaDigests {
  /** The hash of each schema, keyed by namespace and then by prefix (the definition's name). */
  readonly #hashes = new Map<string, Map<string, number>>();
  readonly #digests = new Map<string, number>();

  constructor(definitions: DefinitionTable) {
    for (const { id, body } of definitions.ofKind(SCHEMA_KIND)) this.onSchemaChanged(id, body);
  }

  /** `body` is undefined if the schema was deleted. */
  onSchemaChanged(id: Definition['id'], body: Uint8Array | undefined): void {
    const hashes = this.#hashes.get(id.namespace) ?? new Map<string, number>();
    if (body === undefined) hashes.delete(id.name);
    else hashes.set(id.name, hashOf({ id, body }));
    if (hashes.size === 0) {
      this.#hashes.delete(id.namespace);
      this.#digests.delete(id.namespace);
    } else {
      this.#hashes.set(id.namespace, hashes);
      this.#digests.set(id.namespace, combine([...hashes.values()]));
    }
  }

  /**
   * Rejects a write whose digest (`command.schemas`) is outdated. A write skips the check by
   * passing `EXEMPT`.
   */
  refusalOfWrite(
    command: Write & { readonly kind: string },
    revision: Revision,
  ): Rejected | undefined {
    const { kind, namespace, schemas = NO_SCHEMAS } = command;
    const currentDigest = this.#digests.get(namespace) ?? NO_SCHEMAS;
    if (schemas === currentDigest || schemas === EXEMPT || !needsSchemaDigest(kind))
      return undefined;
    const detail = `the schemas of the namespace ${namespace} have changed`;
    // The rejection carries the current digest in the field that normally holds a key's version.
    const actual = { modRevision: 0 as Revision, version: currentDigest };
    return rejected(RejectCode.schemasChanged, revision, detail, actual);
  }
}

/** Builds a 52-bit hash from two 32-bit ones, so that the sum of two hashes is a safe integer. */
function hashOf({ id, body }: Digested): number {
  const name = encodeUtf8(id.name);
  // The second argument of `xxh32` is its seed.
  const high20Bits = xxh32(body, xxh32(name, 1)) & 0xf_ffff;
  const low32Bits = xxh32(body, xxh32(name, 2));
  return high20Bits * 2 ** 32 + low32Bits;
}

/**
 * Adds the hashes, so that their order does not matter. The offset keeps the digest above the
 * reserved values.
 */
function combine(hashes: readonly number[]): number {
  if (hashes.length === 0) return NO_SCHEMAS;
  return EXEMPT + 1 + hashes.reduce((sum, hash) => (sum + hash) % HASH_MODULUS);
}
