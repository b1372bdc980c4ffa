/** JSON Schemas for the values under a prefix. */
import { CURSOR, namespaceOf } from '../../schema/shared-arguments.ts';

const SCHEMA_PREFIX = `
  "The key prefix that the schema applies to. Empty means the whole namespace."
  prefix: String = ""`;

export const SCHEMAS = `
extend type Query {
  "Reads the latest or a specified version of a key prefix's JSON Schema. Fails with KEY_NOT_FOUND if there is none."
  schema(
    ${SCHEMA_PREFIX}
    "The schema version to read. Default: the latest."
    version: Int
    ${namespaceOf('schema')} = "default"
  ): ValueSchema!
  "Reads the JSON Schema of a key prefix. Returns null, without an error, if there is none."
  findSchema(
    ${SCHEMA_PREFIX}
    "The schema version to read. Default: the latest."
    version: Int
    ${namespaceOf('schema')} = "default"
  ): ValueSchema
  "Lists the JSON Schemas of a namespace, sorted by key prefix."
  schemas(
    "The namespace whose schemas are listed. Default: \`default\`."
    namespace: String = "default"
  ): [ValueSchema!]!
  "Finds the stored values under a key prefix that violate its current schema or a proposed schema."
  schemaCheck(
    ${SCHEMA_PREFIX}
    "A proposed JSON Schema, as JSON text. Default: the schema of the prefix."
    schema: String
    ${CURSOR}
    ${namespaceOf('schema')} = "default"
  ): SchemaCheck!
  "Validates a value against the schemas that apply to a key, without writing the value."
  schemaValidate(
    "The key that the value would be written to, which determines the schemas that apply."
    key: String!
    "The value to validate, as text. Set either \`text\` or \`json\`."
    text: String
    "The value to validate, as JSON. Set either \`text\` or \`json\`."
    json: JSON
    ${namespaceOf('key')} = "default"
  ): SchemaValidation!
}

extend type Mutation {
  "Sets the JSON Schema that values under a prefix must match. Existing values are not changed."
  schemaSet(
    "The key prefix and the JSON Schema to set for it."
    input: SchemaSetInput!
  ): ValueSchema!
  "Deletes the schema of a prefix, with all its versions."
  schemaDelete(
    "The key prefix and namespace of the schema to delete."
    input: SchemaDeleteInput!
  ): SchemaDeleted!
}

"One version of the JSON Schema that values under a key prefix must match."
type ValueSchema {
  "The namespace of the schema."
  namespace: String!
  "The key prefix that the schema applies to. Empty means the whole namespace."
  prefix: String!
  "The version number of the schema, starting at 1."
  version: Int!
  "The oldest version of the schema that is still stored."
  oldestVersion: Int!
  """
  The compatibility rule for changes to the schema:
  - \`backward\`: the new schema must accept all values that the previous one allows.
  - \`forward\`: the previous schema must accept all values that the new one allows.
  - \`full\`: both rules apply.
  - \`none\`: changes are not checked.
  """
  compatibility: String!
  "The JSON Schema, as JSON text. Null in the results of the \`schemas\` query."
  schema: String
  """
  Warnings about parts of the schema that are not enforced, and about risks of the change. Returned
  only by \`schemaSet\`.
  """
  warnings: [String!]!
}

"The first error found when validating a value against a schema."
type SchemaViolation {
  "The key whose value violates the schema."
  key: String!
  "The key prefix of the violated schema."
  prefix: String!
  """
  The version of the violated schema, or 0 for a proposed schema that was only passed in for
  checking.
  """
  version: Int!
  "A JSON pointer to the invalid part of the value. Empty means the whole value."
  pointer: String!
  "An explanation of how the value violates the schema."
  detail: String!
}

"One page of the results of checking stored values against a schema."
type SchemaCheck {
  "The number of values checked for this page."
  checked: BigInt!
  "The schema violations in this page, sorted by key. At most 1,000."
  violations: [SchemaViolation!]!
  "The cursor to pass as \`cursor\` to fetch the next page. Null on the last page."
  nextCursor: String
  "The store revision at which the data was read."
  revision: BigInt!
  "Warnings about parts of the proposed schema that would not be enforced."
  warnings: [String!]!
}

"The result of validating a value without writing it."
type SchemaValidation {
  "Whether a schema applies to the key."
  hasSchema: Boolean!
  "The first schema violation, or null if the value is valid."
  violation: SchemaViolation
}

"The result of deleting a schema."
type SchemaDeleted {
  "Whether the schema existed before the delete."
  existed: Boolean!
}

"The key prefix and the JSON Schema to set for it."
input SchemaSetInput {
  ${SCHEMA_PREFIX}
  "The JSON Schema (2020-12 or draft 7), as JSON text."
  schema: String!
  """
  The compatibility rule for this and later changes to the schema:
  - \`backward\`: the new schema must accept all values that the previous one allows.
  - \`forward\`: the previous schema must accept all values that the new one allows.
  - \`full\`: both rules apply.
  - \`none\`: changes are not checked.

  Default: the current rule, or \`backward\` for a new schema.
  """
  compatibility: String
  """
  The version that the stored schema must have for this change to succeed. 0 requires that no schema
  exists yet.
  """
  ifVersion: Int
  """
  Whether to skip the check that the new JSON Schema is compatible with its previous version, for
  this change only. Default: false.
  """
  force: Boolean
  ${namespaceOf('schema')} = "default"
}

"The key prefix and namespace of the schema to delete."
input SchemaDeleteInput {
  ${SCHEMA_PREFIX}
  ${namespaceOf('schema')} = "default"
}
`;
