/** Schema fields for batch reads and writes, range deletes and TTL changes. */
import {
  CONDITIONS,
  CONSISTENCY,
  IDEMPOTENCY_KEY,
  MESSAGE,
  KEY_BOUNDS,
  MIN_REVISION,
  VALUE_AND_METADATA,
  namespaceOf,
  REMOVE_TTL,
} from './shared-arguments.ts';

export const BATCHES = `
extend type Query {
  "Reads 1 to 1,000 keys. Entries are returned in request order, with null for a key that does not exist."
  batchGet(
    "The keys to read, 1 to 1,000."
    keys: [String!]!
    ${namespaceOf('keys')}
    ${CONSISTENCY}
    ${MIN_REVISION}
  ): [Entry]
}

extend type Mutation {
  "Writes 1 to 1,000 keys. The batch is not atomic: each write succeeds or fails independently."
  batchPut(
    "The keys to write, with their values and metadata."
    input: BatchPutInput!
  ): BatchPutPayload
  "Deletes 1 to 1,000 keys. The batch is not atomic: each delete succeeds or fails independently."
  batchDelete(
    "The keys to delete in one batch."
    input: BatchDeleteInput!
  ): BatchDeletePayload
  """
  Deletes the keys in a range, as they exist when the request starts. A large range is deleted in
  several atomic steps, each with its own revision. A step deletes at most 1,000 keys, and fewer if
  they are large or heavily indexed.
  """
  deleteRange(
    "The key range to delete."
    input: DeleteRangeInput!
  ): DeleteRangePayload
  """
  Changes the time to live of a key, and keeps its value. A key with a lease is detached from that
  lease. Fails with KEY_NOT_FOUND if the key does not exist.
  """
  setTtl(
    "The key and its new time to live."
    input: SetTtlInput!
  ): PutPayload
}

"The keys to write in one batch."
input BatchPutInput {
  ${namespaceOf('keys')}
  "The entries to write, 1 to 1,000. They are written concurrently."
  entries: [BatchEntryInput!]!
  ${IDEMPOTENCY_KEY}
  ${MESSAGE}
}

"One key to write in a batch, with its value and metadata."
input BatchEntryInput {
  "The key to write: 1 to 1,024 bytes of UTF-8."
  key: String!
  ${VALUE_AND_METADATA}
  "Writes the key only if it has this version. 0 requires that the key does not exist."
  ifVersion: BigInt
}

"The result of \`batchPut\`."
type BatchPutPayload {
  "One result for each entry, in request order."
  results: [BatchPutResult!]!
  """
  The highest store revision in the batch's results. A read at this revision sees all successful
  changes of the batch.
  """
  revision: BigInt
}

"The result of one write in a batch. If the write failed, only \`key\` and \`error\` are set."
type BatchPutResult {
  "The key of the entry."
  key: String!
  "The version of the key after the write. 1 means that the write created the key."
  version: BigInt
  "The revision in which the key was created."
  createRevision: BigInt
  "The store revision of this write."
  modRevision: BigInt
  "The time when the key was created."
  createdAt: DateTime
  "The time of this write."
  updatedAt: DateTime
  "The time when the key expires, or null if it has no time to live."
  expiresAt: DateTime
  """
  The entry as this write left it, for updating a client cache. Later changes to the key are not
  included. Selecting this field requires permission to read the key.
  """
  entry: Entry
  "The reason why the write failed, or null if it succeeded."
  error: ItemError
}

"The error of one failed item in a batch."
type ItemError {
  "The error code, such as CONDITION_FAILED. GraphQL errors have the same codes in \`extensions.code\`."
  code: String!
  "A one-sentence explanation of the error."
  detail: String!
  "The name of the violated unique index. Set only if the code is UNIQUE_VIOLATION."
  index: String
  "The cause of the error, such as \`lease-full\`. Always set if the code is CONDITION_FAILED."
  reason: String
}

"The keys to delete in one batch."
input BatchDeleteInput {
  ${namespaceOf('keys')}
  "The keys to delete, 1 to 1,000. They are deleted concurrently."
  keys: [String!]!
  ${IDEMPOTENCY_KEY}
  ${MESSAGE}
}

"The result of \`batchDelete\`."
type BatchDeletePayload {
  "One result for each key, in request order."
  results: [BatchDeleteResult!]!
  """
  The highest store revision in the batch's results. A read at this revision sees all successful
  changes of the batch.
  """
  revision: BigInt
}

"The result of one delete in a batch."
type BatchDeleteResult {
  "The key that this result belongs to."
  key: String!
  "Whether the key existed before the delete."
  existed: Boolean
  "The id of the entry. Use it to evict the entry from a normalised cache."
  entryId: ID
  "The reason why the delete failed, or null if it succeeded."
  error: ItemError
}

"The key range to delete. At least one of \`prefix\`, \`start\` and \`end\` is required."
input DeleteRangeInput {
  ${namespaceOf('keys')}
  "Deletes only keys with this prefix."
  prefix: String
  ${KEY_BOUNDS}
  ${IDEMPOTENCY_KEY}
  ${MESSAGE}
}

"The result of \`deleteRange\`."
type DeleteRangePayload {
  "The number of deleted keys."
  deleted: BigInt!
  "The store revision after the mutation."
  revision: BigInt!
  "The number of atomic steps that the delete took. If above 1, other clients may have seen a partly deleted range."
  steps: Int!
}

"The key and its new time to live."
input SetTtlInput {
  "The key whose time to live is changed."
  key: String!
  ${namespaceOf('key')}
  "The new time to live, in seconds from now. Give either this or \`removeTtl\`."
  ttlSeconds: BigInt
  ${REMOVE_TTL}
  ${CONDITIONS}
  ${IDEMPOTENCY_KEY}
  ${MESSAGE}
}
`;
