/**
 * The stored form of a schema: a definition whose name is the key prefix. The body is a JSON list
 * of up to ten versions of the schema, newest first.
 *
 * Each version has a dialect, which selects the validation rules (`Dialect` in `task.ts`). Only the
 * newest version stores its dialect, because older versions are merely displayed.
 */
import {
  DEFINITION_BYTES_MAX,
  type DefinitionId,
  type FoundDefinition,
} from '@kvstore/state-machine';
import { parseExactJson } from '@kvstore/std';
import { SCHEMA_KIND } from '../apply/schema-digests.ts';
import type { Compatibility, SchemaSource } from '../worker/task.ts';

export const SCHEMA_BYTES_MAX = 60 * 1024;
const VERSIONS_MAX = 10;
/**
 * The JSON properties that store each dialect. `dialect` must come first in the body, because the
 * state machine looks only at the body's first bytes (`levelOfSchema`).
 */
const DIALECT_PROPERTIES = {
  1: {},
  2: { dialect: 2 },
  3: { dialect: 2, exact: true },
} as const;

export interface SchemaVersion extends SchemaSource {
  readonly version: number;
  readonly compatibility: Compatibility;
}

interface StoredVersion extends Omit<SchemaVersion, keyof SchemaSource> {
  readonly dialect?: 2;
  readonly exact?: true;
  readonly schema: unknown;
}

/** The newest version of a schema. */
export interface CurrentSchema extends SchemaVersion {
  readonly prefix: string;
  readonly prefixBytes: Buffer;
}

export function schemaId(namespace: string, prefix: string): DefinitionId {
  return { kind: SCHEMA_KIND, namespace, name: prefix };
}

export function encodeVersions(versions: readonly SchemaVersion[]): Uint8Array {
  const stored = versions
    .slice(0, VERSIONS_MAX)
    .map(({ dialect, version, compatibility, schema }, age) => ({
      ...(age === 0 && DIALECT_PROPERTIES[dialect]),
      version,
      compatibility,
      schema: parseExactJson(schema),
    }));
  // Drop the oldest versions until the body fits in a definition.
  for (;;) {
    const body = Buffer.from(JSON.stringify(stored));
    if (body.length <= DEFINITION_BYTES_MAX || stored.length === 1) return body;
    stored.pop();
  }
}

export function decodeVersions({ body }: Pick<FoundDefinition, 'body'>): readonly SchemaVersion[] {
  const stored = parseExactJson(new TextDecoder().decode(body)) as readonly StoredVersion[];
  return stored.map(({ dialect, exact, version, compatibility, schema }) => ({
    dialect: exact ? 3 : (dialect ?? 1),
    version,
    compatibility,
    schema: JSON.stringify(schema),
  }));
}

export function currentSchema(found: FoundDefinition): CurrentSchema {
  const { name: prefix } = found.id;
  const [newest] = decodeVersions(found) as readonly [SchemaVersion];
  return { ...newest, prefix, prefixBytes: Buffer.from(prefix) };
}

export function coversKey({ prefixBytes }: CurrentSchema, key: Uint8Array): boolean {
  for (let at = 0; at < prefixBytes.length; at++) if (key[at] !== prefixBytes[at]) return false;
  return true;
}
