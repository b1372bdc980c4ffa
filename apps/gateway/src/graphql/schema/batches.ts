/** Many independent writes in one request, and operations that change keys but not their values. */
export const BATCHES = `
extend type Query {
  "1 to 1000 keys with their values, in the order of the question; null where there is no such key."
  batchGet(
    "The keys themselves."
    keys: [String!]!
    "\\"default\\" when it is left out."
    namespace: String
    "How new the answer is."
    consistency: Consistency = LINEARIZABLE
    "Wait until the store has reached this revision."
    minRevision: BigInt
  ): [Entry]
}

extend type Mutation {
  "Writes 1 to 1000 keys. Each has a result of its own: what fails leaves the others alone."
  batchPut(
    "The keys and all that they shall have."
    input: BatchPutInput!
  ): BatchPutPayload
  "Deletes 1 to 1000 keys. Each has a result of its own."
  batchDelete(
    "The keys."
    input: BatchDeleteInput!
  ): BatchDeletePayload
  "Deletes what a range had when it began: more than 1000 keys in several steps, each in one revision."
  deleteRange(
    "The range."
    input: DeleteRangeInput!
  ): DeleteRangePayload
  "Changes when a key ends, and nothing else. KEY_NOT_FOUND when there is no such key."
  setTtl(
    "The key and its new end."
    input: SetTtlInput!
  ): PutPayload
}

"Keys to write."
input BatchPutInput {
  "\\"default\\" when it is left out."
  namespace: String
  "1 to 1000, written side by side."
  entries: [BatchEntryInput!]!
  "The same batch with the same idempotency key is applied once within 24 hours."
  idempotencyKey: String
}

"A key of a batch and all that it shall have."
input BatchEntryInput {
  "1 to 1024 bytes of UTF-8."
  key: String!
  "The value as text. Give one of text, json and value."
  text: String
  "The value as JSON. The content type is then application/json by default."
  json: JSON
  "The value as bytes."
  value: Bytes
  "Kept as it is; application/octet-stream when it is left out."
  contentType: String
  "gzip, br or zstd when the value is packed so."
  contentEncoding: String
  "At most 16, each name once."
  tags: [TagInput!]
  "The key is gone after as many seconds."
  ttlSeconds: BigInt
  "The key keeps the time to live or the lease that it has. It excludes ttlSeconds and lease."
  keepTtl: Boolean
  "The key ends with this lease, in place of a time to live."
  lease: BigInt
  "The key has this version, or it is not written; 0: it is not there."
  ifVersion: BigInt
}

"What a batch of writes came to."
type BatchPutPayload {
  "In the order of the entries."
  results: [BatchPutResult!]!
  "The newest revision of the store that any of them has seen."
  revision: BigInt
}

"What a write of a batch made of its key; nothing of it where there is an error."
type BatchPutResult {
  "The key of the entry."
  key: String!
  "1: the key was created."
  version: BigInt
  "The revision in which the key was created."
  createRevision: BigInt
  "The revision that this write made."
  modRevision: BigInt
  "When the key was created."
  createdAt: DateTime
  "When this write was."
  updatedAt: DateTime
  "When the key will be gone; null: it stays."
  expiresAt: DateTime
  "The key as this write left it, which updates a normalised cache. It is read, and needs the permission for that."
  entry: Entry
  "Why the key was not written."
  error: ItemError
}

"Why one of a batch failed."
type ItemError {
  "The code, as in the extensions of an error."
  code: String!
  "What exactly was wrong, in one sentence."
  detail: String!
  "With UNIQUE_VIOLATION: the name of the index."
  index: String
}

"Keys to delete."
input BatchDeleteInput {
  "\\"default\\" when it is left out."
  namespace: String
  "1 to 1000, deleted side by side."
  keys: [String!]!
  "The same batch with the same idempotency key is applied once within 24 hours."
  idempotencyKey: String
}

"What a batch of deletes came to."
type BatchDeletePayload {
  "In the order of the keys."
  results: [BatchDeleteResult!]!
  "The newest revision of the store that any of them has seen."
  revision: BigInt
}

"What became of a key of a batch."
type BatchDeleteResult {
  "The key itself."
  key: String!
  "Whether it was there."
  existed: Boolean
  "The id of the entry, to evict it from a normalised cache."
  entryId: ID
  "Why it was not deleted."
  error: ItemError
}

"Keys that shall be gone. One of prefix, start and end is needed."
input DeleteRangeInput {
  "\\"default\\" when it is left out."
  namespace: String
  "Keys that begin with it."
  prefix: String
  "Of these, those from it on."
  start: String
  "Of these, those before it."
  end: String
  "The same delete with the same idempotency key is applied once within 24 hours."
  idempotencyKey: String
}

"What became of a range."
type DeleteRangePayload {
  "How many keys were there."
  deleted: BigInt!
  "The revision of the store afterwards."
  revision: BigInt!
  "Above 1: others may have seen the keys go one part after the other."
  steps: Int!
}

"When a key shall end."
input SetTtlInput {
  "The key itself."
  key: String!
  "\\"default\\" when it is left out."
  namespace: String
  "From now on; 0: the key stays."
  ttlSeconds: BigInt!
  "What must hold for the change."
  conditions: ConditionsInput
  "The same change with the same idempotency key is applied once within 24 hours."
  idempotencyKey: String
}
`;
