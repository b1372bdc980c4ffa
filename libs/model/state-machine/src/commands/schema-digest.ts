/**
 * Gateways validate values against JSON schemas, but a schema may change before the write is
 * applied. So a command has the field `schemas`: a digest of the schemas that it was validated
 * with. The state machine compares that digest with the current one.
 */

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
