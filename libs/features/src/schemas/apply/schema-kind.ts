/**
 * How the store treats the definitions of schemas. `DefinitionKind` has no optional members, so the
 * hooks that schemas do not need are set to `undefined`.
 */
import type { DefinitionKind } from '@kvstore/state-machine';
import { decodeUtf8, parseExactJson } from '@kvstore/std';
import { levelOfSchema, SCHEMA_KIND, SchemaDigests } from './schema-digests.ts';

export const schemaKind: DefinitionKind = {
  name: SCHEMA_KIND,
  requiredLevel: levelOfSchema,
  // The state machine accepts any body, because only gateways can compile a schema.
  invalidReason: () => undefined,
  describe: ({ name }) => `the schema for ${JSON.stringify(name)}`,
  effects: {
    set: (keyspace, id, body) => keyspace.featureTable(SchemaDigests).onSchemaChanged(id, body),
    delete: (keyspace, id) => keyspace.featureTable(SchemaDigests).onSchemaChanged(id, undefined),
  },
  restore: {
    pause: undefined,
    reportField: 'schemas',
    isEquivalent: (a, b) => isSameJson(enforcedSchema(a), enforcedSchema(b)),
    findObstacle: undefined,
    remedies: {},
  },
  mirror: {
    isCopied: () => true,
    isWritableWhenDemoted: false,
    phase: undefined,
    unsupportedIfActive: undefined,
  },
  // Reading a schema needs `cluster:read`, and changing one needs `cluster:write`.
  permissions: { read: 'read', change: 'write' },
  audit: { textFields: ['namespace', 'prefix', 'compatibility'] },
  encodeStatus: undefined,
};

/**
 * Returns the schema that is enforced, which is the newest version. A definition's body is a JSON
 * list of versions, newest first.
 */
function enforcedSchema(body: Uint8Array): unknown {
  return (parseExactJson(decodeUtf8(body)) as readonly { readonly schema: unknown }[])[0]?.schema;
}

/** The order of an object's members does not matter. */
function isSameJson(a: unknown, b: unknown): boolean {
  if (!isContainer(a) || !isContainer(b)) return Object.is(a, b);
  if (Array.isArray(a) !== Array.isArray(b)) return false;
  const names = Object.keys(a);
  if (names.length !== Object.keys(b).length) return false;
  return names.every((name) => Object.hasOwn(b, name) && isSameJson(a[name], b[name]));
}

function isContainer(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}
