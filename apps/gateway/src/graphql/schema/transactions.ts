/** Transactions: changes to several keys in one revision. */
export const TRANSACTIONS = `
extend type Mutation {
  """
  All of it or nothing, in one revision. Either operations with conditions of their own, of which one that fails is the
  error CONDITION_FAILED; or compare, and then success or failure.
  """
  transaction(
    "At most 512 operations, and 352 KiB besides their values."
    input: TransactionInput!
  ): TransactionPayload
}

"What a transaction does."
input TransactionInput {
  "\\"default\\" when it is left out."
  namespace: String
  "Carried out when all of their conditions hold. Each key is written once at most."
  operations: [OperationInput!]
  "Decides between success and failure; all must hold for success."
  compare: [CompareInput!]
  "Carried out when compare holds."
  success: [OperationInput!]
  "Carried out when it does not."
  failure: [OperationInput!]
  "The same transaction with the same idempotency key is applied once within 24 hours."
  idempotencyKey: String
}

"What an operation of a transaction does with its key."
enum OperationType {
  "Writes it."
  PUT
  "Deletes it."
  DELETE
  "Reads it, and sees what the operations before have done."
  GET
  "Adds by to a decimal integer; a key that is not there counts as 0."
  ADD
}

"An operation on one key."
input OperationInput {
  "What it does."
  type: OperationType!
  "The key itself."
  key: String!
  "Of PUT: the value as text. Give one of text, json and value."
  text: String
  "Of PUT: the value as JSON. The content type is then application/json by default."
  json: JSON
  "Of PUT: the value as bytes."
  value: Bytes
  "Of PUT: kept as it is."
  contentType: String
  "Of PUT: gzip, br or zstd when the value is packed so."
  contentEncoding: String
  "Of PUT: at most 16, each name once."
  tags: [TagInput!]
  "Of PUT, and of an ADD that creates the key: it is gone after as many seconds."
  ttlSeconds: BigInt
  "Of PUT: the key keeps the time to live or the lease that it has. It excludes ttlSeconds and lease."
  keepTtl: Boolean
  "Of PUT: the key ends with this lease, in place of a time to live."
  lease: BigInt
  "The number that ADD adds, which may be negative. Without a value it adds 0, so declare its variable non-null."
  by: BigInt
  "What the key must have for the whole transaction; not with compare."
  conditions: OperationConditionsInput
}

"What a key must have. All that are given must hold. A member that is null or has no value is not checked, so declare its variable non-null, as in $version: BigInt!."
input OperationConditionsInput {
  "true: the key is there. false: it is not."
  exists: Boolean
  "The key has this version; 0: it is not there."
  version: BigInt
  "The last write of the key was in this revision."
  modRevision: BigInt
  "The key has this value, as text."
  text: String
  "The key has the bytes that a put of this JSON stores."
  json: JSON
  "The key has this value, as bytes."
  value: Bytes
}

"Compares what a key has. Numbers of a key that is not there are 0; its value compares to nothing."
input CompareInput {
  "The key itself."
  key: String!
  "What of it."
  target: CompareTarget!
  "How."
  op: CompareOp = EQUAL
  "With this, for all but VALUE; for EXISTS 0 or 1."
  number: BigInt
  "For VALUE: with this, as text."
  text: String
  "For VALUE: with the bytes that a put of this JSON stores."
  json: JSON
  "For VALUE: with these bytes."
  value: Bytes
}

"What of a key is compared."
enum CompareTarget {
  "How often it was written since it was created."
  VERSION
  "The revision in which it was created."
  CREATE_REVISION
  "The revision of its last write."
  MOD_REVISION
  "Its value, by bytes."
  VALUE
  "1 when it is there, else 0."
  EXISTS
}

"How it is compared."
enum CompareOp {
  "It is the same."
  EQUAL
  "It is not the same."
  NOT_EQUAL
  "It is below."
  LESS
  "It is above."
  GREATER
}

"What a transaction came to."
type TransactionPayload {
  "With compare: whether it held."
  succeeded: Boolean!
  "The revision of the store that the transaction made, or saw."
  revision: BigInt!
  "Of the operations that were carried out, in their order."
  results: [OperationResult!]!
}

"What an operation of a transaction came to."
type OperationResult {
  "What it did."
  type: OperationType!
  "The key itself."
  key: String!
  "Of PUT and ADD: the key's version now."
  version: BigInt
  "Of DELETE: whether the key was there."
  existed: Boolean
  "Of ADD: the sum."
  number: BigInt
  "Of GET: the key; null when there is none."
  entry: Entry
  "Of PUT and ADD: the key as the transaction left it, which updates a normalised cache. It is read, and needs the permission for that."
  written: Entry
  "The id of the entry, to evict it from a normalised cache after a DELETE."
  entryId: ID!
}
`;
