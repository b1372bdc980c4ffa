/** JSON Schemas for the values under a prefix. */
export const SCHEMAS = `
extend type Query {
  "The JSON Schema of a prefix, or one of its last versions."
  schema(
    "What the keys begin with. Empty: the whole namespace."
    prefix: String = ""
    "Default: the newest."
    version: Int
    "Its namespace."
    namespace: String = "default"
  ): ValueSchema!
  "As schema, but null without an error when there is none."
  findSchema(
    "What the keys begin with. Empty: the whole namespace."
    prefix: String = ""
    "Default: the newest."
    version: Int
    "Its namespace."
    namespace: String = "default"
  ): ValueSchema
  "The JSON Schemas of a namespace, by prefix."
  schemas(
    "Its namespace."
    namespace: String = "default"
  ): [ValueSchema!]!
  "The stored values of a prefix that do not match its schema, or a proposed one."
  schemaCheck(
    "What the keys begin with. Empty: the whole namespace."
    prefix: String = ""
    "A proposed JSON Schema, as JSON text. Default: the schema of the prefix."
    schema: String
    "nextCursor of the previous page."
    cursor: String
    "Its namespace."
    namespace: String = "default"
  ): SchemaCheck!
  "Validates a value against the schemas of a key, without writing it."
  schemaValidate(
    "The key that it would be written to."
    key: String!
    "The value as text. Give either this or json."
    text: String
    "The value as JSON."
    json: JSON
    "Its namespace."
    namespace: String = "default"
  ): SchemaValidation!
}

extend type Mutation {
  "Sets the JSON Schema that values under a prefix must match. Stored values stay."
  schemaSet(
    "The prefix and its schema."
    input: SchemaSetInput!
  ): ValueSchema!
  "Deletes the schema of a prefix, with all its versions."
  schemaDelete(
    "Which one."
    input: SchemaDeleteInput!
  ): SchemaDeleted!
}

"A version of the JSON Schema of a prefix."
type ValueSchema {
  "Its namespace."
  namespace: String!
  "What the keys begin with."
  prefix: String!
  "1, 2, 3…"
  version: Int!
  "The oldest version that is kept."
  oldestVersion: Int!
  "backward, forward, full or none."
  compatibility: String!
  "As JSON text; null in a list."
  schema: String
  "Only from schemaSet: what is not enforced, and what the change puts at risk."
  warnings: [String!]!
}

"The first reason why a value does not match a schema."
type SchemaViolation {
  "The key of the value."
  key: String!
  "The prefix of the schema."
  prefix: String!
  "The version of the schema; 0 for a proposed one."
  version: Int!
  "JSON pointer into the value. Empty: the whole value."
  pointer: String!
  "What is wrong there."
  detail: String!
}

"One page of a check of stored values."
type SchemaCheck {
  "Number of values in this page."
  checked: BigInt!
  "By key, at most 1,000."
  violations: [SchemaViolation!]!
  "Null on the last page."
  nextCursor: String
  "The revision that this page has read."
  revision: BigInt!
  "What is not enforced of a proposed schema."
  warnings: [String!]!
}

"What a write of a value would meet."
type SchemaValidation {
  "Whether a schema applies to the key."
  hasSchema: Boolean!
  "Null if the value matches."
  violation: SchemaViolation
}

"The result of deleting a schema."
type SchemaDeleted {
  "Whether there was one."
  existed: Boolean!
}

"A prefix and its schema."
input SchemaSetInput {
  "What the keys begin with. Empty: the whole namespace."
  prefix: String = ""
  "JSON Schema 2020-12 or draft 7, as JSON text."
  schema: String!
  "For this change and later ones: backward, forward, full or none. Default: as before, at first backward."
  compatibility: String
  "The version that the schema must have now. 0: there must be none."
  ifVersion: Int
  "Skips the comparison with the previous version, for this change only."
  force: Boolean
  "Its namespace."
  namespace: String = "default"
}

"Names a schema."
input SchemaDeleteInput {
  "What the keys begin with. Empty: the whole namespace."
  prefix: String = ""
  "Its namespace."
  namespace: String = "default"
}
`;
