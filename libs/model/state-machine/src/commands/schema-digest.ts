/** The field `schemas` of a command: the digest of the schemas that a gateway has validated it with. */

export const SCHEMAS_LEVEL = 12;
/** The digest of a namespace without schemas. */
export const NO_SCHEMAS = 0;
/**
 * Sent instead of a digest for a write by the cluster's own services, such as a restore, which is
 * not validated.
 */
export const EXEMPT = 1;

const KEY_WRITES: ReadonlySet<string> = new Set([
  'put',
  'patch',
  'put-upload',
  'upload-begin',
  'transaction',
  'nested-transaction',
  'delete',
  'delete-range',
  'set-ttl',
]);

/** Whether a command of this kind must carry the schema digest of its namespace. */
export function needsSchemaDigest(kind: string): boolean {
  return KEY_WRITES.has(kind);
}
