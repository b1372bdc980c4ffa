/** Subscriptions to changes of keys. */
import { JSON_FIELD } from './json.ts';

export const WATCHES = `
"Changes as they happen, over a WebSocket to /graphql (graphql-transport-ws) or as server-sent events (graphql-sse)."
type Subscription {
  "Changes of one key, of keys with a prefix, of a range, or of the result of an index query: each once and in order."
  watch(
    "Keys that begin with it; all when nothing is given."
    prefix: String
    "One key, in place of a prefix."
    key: String
    "Keys from it on, in place of a prefix."
    start: String
    "Keys before it, in place of a prefix."
    end: String
    "Changes above this revision: the last one that came, to go on after an interruption. 0: from the first one on."
    fromRevision: BigInt
    "Begins with a snapshot of the current keys, or resumes at a fromRevision above 0. Whenever history lacks the changes that come next, a new snapshot is sent."
    current: Boolean
    "Whether each event also has what was there before."
    previous: Boolean
    "\\"default\\" when it is left out."
    namespace: String
    "Makes the watch a live query of this index. A key that enters the result or changes in it is a PUT, and one that leaves it is a DELETE. Can be combined with prefix."
    index: String
    "The values of the first fields of the index, as text. Without any, all its keys match, so declare a variable for it as non-null."
    eq: [String!]
    "Inclusive lower bound of the next field of the index."
    from: String
    "Exclusive upper bound of the next field of the index."
    to: String
    "The gateway keeps this lease alive while the subscription is open. The subscription fails with LEASE_NOT_FOUND if the lease has ended."
    lease: BigInt
    "The subscription has no keys, and only keeps its lease alive."
    leaseOnly: Boolean
  ): Change
}

"What one revision did to the keys that are watched."
type Change {
  "All up to it has been told now. Give it as fromRevision to go on here. With current it is 0 until the last page of a snapshot."
  revision: BigInt!
  "None in the first answer, which says where the watch begins, and every 30 seconds while nothing happens."
  events: [KeyEvent!]!
  "Not null if the events are a page of the current keys, as PUTs in the order of the keys or of the index."
  snapshot: SnapshotPage
}

"The position of a page in a snapshot. All its pages show one revision, and no change comes between them."
type SnapshotPage {
  "The snapshot begins: discard the keys that came before."
  first: Boolean!
  "The snapshot is complete with this page."
  last: Boolean!
}

"What happened to a key. After DELETE and EXPIRE there is no value, content type, version or creation."
type KeyEvent {
  "What it was."
  type: KeyEventType!
  "The namespace that the key is in."
  namespace: String!
  "The key itself."
  key: String!
  "The new value, byte for byte."
  value: Bytes
  "The new value as text; null where it is not UTF-8."
  text: String
  ${JSON_FIELD}
  "The size of a value above 320 KiB, which no event has: value and text are null. The query key has it, as has GET /api/v1/keys/{key}."
  omittedBytes: BigInt
  "As it was written."
  contentType: String
  "gzip, br or zstd when the value is packed so."
  contentEncoding: String
  "As they were written."
  tags: [Tag!]!
  "1: the key was created."
  version: BigInt
  "The revision in which the key was created."
  createRevision: BigInt
  "The revision of this change."
  modRevision: BigInt!
  "When the key will be gone; null: it stays."
  expiresAt: DateTime
  "Of PUT: the key as the change left it, which updates a normalised cache."
  entry: Entry
  "The id of the entry, to evict it from a normalised cache after a DELETE or EXPIRE."
  entryId: ID!
  "The key before the change, where it was asked for and was there."
  previous: Entry
  "Set on the PUTs of a live query. Sorting by this opaque text, then by key, gives the order of the index."
  order: String
  "True on a DELETE of a live query if the key still exists, but no longer matches."
  left: Boolean!
}

"What can happen to a key."
enum KeyEventType {
  "It was written."
  PUT
  "It was deleted."
  DELETE
  "Its time to live was over."
  EXPIRE
}
`;
