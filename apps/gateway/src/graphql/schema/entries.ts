/** Operations on one key. */
import { JSON_FIELD } from './json.ts';

export const ENTRIES = `
scalar Bytes
scalar BigInt
scalar DateTime

"How new a read is."
enum Consistency {
  "The newest state: every write that was answered before is seen."
  LINEARIZABLE
  "Linearizable while clocks run evenly. A gateway in the leader's process does not ask it while its lease is valid."
  LEASE
  "At least as new as minRevision, which it needs."
  SESSION
  "Whatever the nearest storage has."
  EVENTUAL
}

"A name and a text of one's own that a key carries."
type Tag {
  "What it is about."
  name: String!
  "What it says."
  value: String!
}

"A name and a text of one's own for a key, which has at most 16."
input TagInput {
  "1 to 64 characters of a-z, 0-9, dot, underscore and hyphen."
  name: String!
  "At most 256 bytes of UTF-8."
  value: String!
}

"An object that the query node can fetch again, as Relay expects."
interface Node {
  "The id of the object, unique within the store."
  id: ID!
}

"A key with its value. In a history also its removal, which has no value, content type, version or creation."
type Entry implements Node {
  "For normalised caches. It is the same in every read of the key as it is now. Each version from a history, an earlier revision or previous has its own."
  id: ID!
  "The namespace that the key is in."
  namespace: String!
  "The key itself."
  key: String!
  "The value, byte for byte."
  value: Bytes
  "The value as text; null where it is not UTF-8."
  text: String
  ${JSON_FIELD}
  "The size of a value above 320 KiB that this answer does not have, and for which value and text are null. The query key has it, as has GET /api/v1/keys/{key}."
  omittedBytes: BigInt
  "As it was written, by default application/octet-stream."
  contentType: String
  "gzip, br or zstd when the value is packed so; the fields value and text have it as it is stored."
  contentEncoding: String
  "Of the value: crc32c and 8 hexadecimal digits."
  checksum: String
  "As they were written."
  tags: [Tag!]!
  "1 when the key was created, one more with every write. It begins again when the key is deleted and created."
  version: BigInt
  "The revision of the store in which the key was created."
  createRevision: BigInt
  "The revision of the last write. It never returns: use it in conditions."
  modRevision: BigInt!
  "When the key was created."
  createdAt: DateTime
  "When it was written last."
  updatedAt: DateTime!
  "When the key will be gone; null: it stays."
  expiresAt: DateTime
  "The key ends with this lease; null: it has none."
  lease: BigInt
  "In a history: why the key was gone from this revision on; null where it was written."
  removed: Removal
}

"Why a key is gone."
enum Removal {
  "It was deleted."
  DELETE
  "Its time to live was over."
  EXPIRE
}

"All that are given must hold, or nothing is written and the error is CONDITION_FAILED. A member that is null or has no value is not checked, so declare its variable non-null, as in $version: BigInt!."
input ConditionsInput {
  "true: the key is there. false: it is not."
  exists: Boolean
  "The key has this version; 0: it is not there."
  version: BigInt
  "The last write of the key was in one of these revisions."
  modRevisionIn: [BigInt!]
  "It was in none of these; a key that is not there passes."
  modRevisionNotIn: [BigInt!]
}

"A key and all that it shall have: nothing is kept from before, except with keepTtl."
input PutInput {
  "1 to 1024 bytes of UTF-8."
  key: String!
  "1 to 63 of a-z, 0-9, dot, underscore and hyphen; \\"default\\" when it is left out."
  namespace: String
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
  "What must hold for the write."
  conditions: ConditionsInput
  "The same write with the same idempotency key is applied once within 24 hours: it can be sent again after any error."
  idempotencyKey: String
}

"What a write made of a key."
type PutPayload {
  "The namespace that the key is in."
  namespace: String!
  "The key that was written."
  key: String!
  "1: the key was created."
  version: BigInt!
  "The revision of the store that this write made: the key's modRevision."
  revision: BigInt!
  "The revision in which the key was created."
  createRevision: BigInt!
  "When the key was created."
  createdAt: DateTime!
  "When this write was."
  updatedAt: DateTime!
  "When the key will be gone; null: it stays."
  expiresAt: DateTime
  "The key as this write left it, which updates a normalised cache. It is read, and needs the permission for that."
  entry: Entry
}

"A key that shall be gone."
input DeleteInput {
  "The key itself."
  key: String!
  "\\"default\\" when it is left out."
  namespace: String
  "A key that is not there is an error, KEY_NOT_FOUND."
  strict: Boolean
  "What must hold for the delete."
  conditions: ConditionsInput
  "The same delete with the same idempotency key is applied once within 24 hours."
  idempotencyKey: String
}

"What became of a key that was to be deleted."
type DeletePayload {
  "The id of the entry, to evict it from a normalised cache."
  entryId: ID!
  "Whether the key was there."
  existed: Boolean!
  "The revision of the store afterwards."
  revision: BigInt!
}

"What can be read. The fields are read side by side."
type Query {
  "One key with its value; null when there is no such key."
  key(
    "The key itself."
    key: String!
    "\\"default\\" when it is left out."
    namespace: String
    "Read the past: the key as it was in this revision of the store."
    revision: BigInt
    "How new the answer is."
    consistency: Consistency = LINEARIZABLE
    "Wait until the store has reached this revision."
    minRevision: BigInt
  ): Entry
  "The entry with this id; null when its key does not exist. The id of a past version reads that version."
  node(
    "The id of an entry."
    id: ID!
  ): Node
}

"What can be written. The fields run one after another, in the order of the document, also after one that failed."
type Mutation {
  "Writes a key."
  put(
    "The key and all that it shall have."
    input: PutInput!
  ): PutPayload
  "Deletes a key; succeeds also when it is not there."
  delete(
    "The key."
    input: DeleteInput!
  ): DeletePayload
}
`;
