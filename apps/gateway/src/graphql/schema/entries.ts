/** Operations on one key. */
import { JSON_FIELD } from './json.ts';
import {
  CONDITIONS,
  CONSISTENCY,
  IDEMPOTENCY_KEY,
  MESSAGE,
  MIN_REVISION,
  REVISION_OR_TIME,
  VALUE_AND_METADATA,
  namespaceOf,
} from './shared-arguments.ts';

export const ENTRIES = `
scalar Bytes
scalar BigInt
scalar DateTime

"The consistency level of a read: how up to date its result must be."
enum Consistency {
  "The read sees every write that was acknowledged before it started."
  LINEARIZABLE
  """
  The read sees every write that was acknowledged before it started, provided that the nodes' clocks
  run at the same rate. It can be faster than LINEARIZABLE, because a leader that recently heard
  from a majority may answer without asking the other nodes.
  """
  LEASE
  "The read sees the store at \`minRevision\` or later. Requires \`minRevision\`."
  SESSION
  "The read is served by the nearest storage replica, and may return stale data."
  EVENTUAL
}

"A user-defined name-value pair that is stored with a key."
type Tag {
  "The name of the tag."
  name: String!
  "The value of the tag."
  value: String!
}

"A user-defined name-value pair to store with a key. A key has at most 16 tags."
input TagInput {
  "The name of the tag: 1 to 64 characters of a-z, 0-9, dot, underscore and hyphen."
  name: String!
  "The value of the tag: at most 256 bytes of UTF-8."
  value: String!
}

"An object that the \`node\` query can refetch by id (Relay's Node interface)."
interface Node {
  "The id of the object, unique within the store."
  id: ID!
}

"""
A key with its value and metadata. The \`history\` query also returns an entry for each removal of
the key. Such an entry has no value, content type, version, creation time or creation revision.
"""
type Entry implements Node {
  """
  The id under which a client cache, such as Apollo's or Relay's, stores the entry. The current
  entry of a key always has the same id, even after a write. Each past version has a separate id.
  Past versions come from \`history\`, from reads with \`revision\`, and from an event's
  \`previous\`.
  """
  id: ID!
  "The namespace that the key is in."
  namespace: String!
  "The key of the entry."
  key: String!
  "The stored value, as base64-encoded bytes."
  value: Bytes
  "The value as text, or null if it is not valid UTF-8."
  text: String
  ${JSON_FIELD}
  """
  The size in bytes of a value that was too large to include, or null if the value is included.
  Listings, batches, transactions and events omit values above 320 KiB, and return null for
  \`value\`, \`text\` and \`json\`. To get such a value, use the \`key\` query or GET
  /api/v1/keys/{key}.
  """
  omittedBytes: BigInt
  "The media type stored with the value; application/octet-stream if the write set none."
  contentType: String
  "The compression of the stored value, if any: gzip, br or zstd. \`value\` and \`text\` are not decompressed."
  contentEncoding: String
  "The CRC-32C checksum of the value: \`crc32c:\` followed by 8 hexadecimal digits."
  checksum: String
  "The tags stored with the key."
  tags: [Tag!]!
  """
  The version of the key: 1 at creation, incremented by every write. It restarts at 1 if the key is
  deleted and recreated.
  """
  version: BigInt
  "The revision of the store in which the key was created."
  createRevision: BigInt
  """
  The store revision of the last write to the key. Unlike \`version\`, it does not restart when the
  key is deleted and recreated, so a condition on it detects every change.
  """
  modRevision: BigInt!
  "The time when the key was created."
  createdAt: DateTime
  "The time of the last write to the key."
  updatedAt: DateTime!
  "The time when the key expires, or null if it has no time to live."
  expiresAt: DateTime
  "The id of the lease that the key is attached to, or null if there is none."
  lease: BigInt
  "The reason why the key was removed in this revision. Set only on removals in \`history\`."
  removed: Removal
  """
  The caller that wrote this version, or the store's own work in parentheses, such as \`(expiry)\`
  or \`(restore)\`. Set only in \`history\`. Null without a login, for a compacted revision, and if
  the reader may not see it.
  """
  author: String
  "The message of the write, if it had one. Set only in \`history\`, for a reader who may see \`author\`."
  message: String
}

"The reason why a key was removed."
enum Removal {
  "The key was deleted."
  DELETE
  "The key expired."
  EXPIRE
}

"""
Preconditions on a key. If one is not met, nothing is written and the mutation fails with
CONDITION_FAILED.

A null condition is skipped. To keep a forgotten variable from skipping a check, declare it as
required: \`$version: BigInt!\`.
"""
input ConditionsInput {
  "If true, the key must exist. If false, it must not exist."
  exists: Boolean
  "The version that the key must have. 0 requires that the key does not exist."
  version: BigInt
  "The key's \`modRevision\` must be one of these revisions."
  modRevisionIn: [BigInt!]
  "The key's \`modRevision\` must not be any of these revisions. A key that does not exist meets this condition."
  modRevisionNotIn: [BigInt!]
}

"""
The key to write, with its value and metadata. The write replaces the old value and all old
metadata. To keep the key's time to live or lease, set \`keepTtl\`.
"""
input PutInput {
  "The key to write: 1 to 1,024 bytes of UTF-8."
  key: String!
  """
  The namespace of the key: 1 to 63 characters of a-z, 0-9, dot, underscore and hyphen, starting
  with a letter or digit. Default: \`default\`.
  """
  namespace: String
  ${VALUE_AND_METADATA}
  ${CONDITIONS}
  ${IDEMPOTENCY_KEY}
  ${MESSAGE}
}

"The result of a write: the new metadata of the key."
type PutPayload {
  "The namespace that the key is in."
  namespace: String!
  "The key that was written."
  key: String!
  "The version of the key after the write. 1 means that the write created the key."
  version: BigInt!
  "The store revision of this write, which is the key's new \`modRevision\`."
  revision: BigInt!
  "The revision in which the key was created."
  createRevision: BigInt!
  "The time when the key was created."
  createdAt: DateTime!
  "The time of this write."
  updatedAt: DateTime!
  "The time when the key expires, or null if it has no time to live."
  expiresAt: DateTime
  """
  The entry as this write left it, for updating a client cache. Later changes to the key are not
  included. Selecting this field requires permission to read the key.
  """
  entry: Entry
}

"The key to delete, with optional preconditions."
input DeleteInput {
  "The key to delete."
  key: String!
  ${namespaceOf('key')}
  "If true, deleting a key that does not exist fails with KEY_NOT_FOUND. Default: false."
  strict: Boolean
  ${CONDITIONS}
  ${IDEMPOTENCY_KEY}
  ${MESSAGE}
}

"The result of \`delete\`."
type DeletePayload {
  "The id of the entry. Use it to evict the entry from a normalised cache."
  entryId: ID!
  "Whether the key existed before the delete."
  existed: Boolean!
  "The store revision after the mutation."
  revision: BigInt!
}

"The read operations. The fields of one query run concurrently."
type Query {
  "Reads one key with its value. Returns null if the key does not exist."
  key(
    "The key to read."
    key: String!
    ${namespaceOf('key')}
    ${REVISION_OR_TIME}
    ${CONSISTENCY}
    ${MIN_REVISION}
  ): Entry
  "Fetches an entry by its id. Returns null if the key does not exist. If the id belongs to a past version, that version is returned."
  node(
    "The Relay global id of an entry, as returned in its \`id\` field."
    id: ID!
  ): Node
}

"""
The write operations. Several operations in one request run one at a time, in the order written. If
an operation with a nullable result fails, the rest still run. If one with a non-null result fails,
the rest are skipped.
"""
type Mutation {
  "Writes a key."
  put(
    "The key to write, with its value and metadata."
    input: PutInput!
  ): PutPayload
  "Deletes a key. Succeeds even if the key does not exist, unless \`strict\` is set."
  delete(
    "The key to delete, with optional preconditions."
    input: DeleteInput!
  ): DeletePayload
}
`;
