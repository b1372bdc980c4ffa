/** Subscriptions to changes of keys. */
import { JSON_FIELD } from './json.ts';
import { INDEX_BOUNDS, PREFIX, namespaceOf } from './shared-arguments.ts';

export const WATCHES = `
"Streams live changes, over a WebSocket to /graphql (graphql-transport-ws) or as server-sent events (graphql-sse)."
type Subscription {
  """
  Streams the changes to one key, a prefix, a key range, or the result of an index query. Each
  change is delivered once and in order.
  """
  watch(
    ${PREFIX}
    "A single key to watch, instead of a prefix."
    key: String
    "Inclusive lower bound of the key range to watch, instead of a prefix."
    start: String
    "Exclusive upper bound of the key range to watch, instead of a prefix."
    end: String
    """
    The store revision after which changes are delivered. To resume, pass the last \`revision\`
    received; 0 starts at the first change ever made. Default: only new changes.
    """
    fromRevision: BigInt
    """
    Delivers the changes after this time, such as \`2026-12-23T02:10:00Z\`. To resume, pass
    \`fromRevision\` instead. Cannot be combined with \`fromRevision\` or \`current\`.
    """
    time: String
    """
    If true, the watch first sends a snapshot of the existing keys, and then their changes. Default:
    false.

    A resumed watch (\`fromRevision\` above 0) skips the snapshot. A watch that falls behind the
    retained history gets a new snapshot instead of an error.
    """
    current: Boolean
    "If true, each event includes the entry as it was before the change. Default: false."
    previous: Boolean
    ${namespaceOf('keys')}
    "The name of an index, which turns the watch into a live query. A PUT event is sent when a key starts to match or a matching key changes, and a DELETE event when a key stops matching. Can be combined with \`prefix\`."
    index: String
    """
    The values to match when watching an index, in the order of the index's fields. For an index on
    (city, age), pass \`["Oslo"]\` or \`["Oslo", "42"]\`. Numbers are passed as strings. Default:
    all indexed keys match. If you use a variable, declare it as required, so that a forgotten value
    is an error.
    """
    eq: [String!]
    ${INDEX_BOUNDS}
    """
    Watches only the first keys of the range or the index query, 1 to 5,000. When a key leaves them,
    the next one arrives as a PUT in the same revision. A key that is pushed out is a DELETE with
    \`left\`. Default: all keys.
    """
    limit: Int
    """
    If true, the keys are in descending order: \`limit\` keeps the last ones, and snapshots and
    \`order\` follow that order. Default: false.
    """
    reverse: Boolean
    """
    The id of a lease that the gateway keeps alive while the subscription is open. The subscription
    fails with LEASE_NOT_FOUND if the lease has expired or was revoked.
    """
    lease: BigInt
    """
    If true, the subscription only keeps \`lease\` alive, and watches no keys. Default: false.
    """
    leaseOnly: Boolean
    "With EVENTUAL, a standby or a demoted region serves the watch from its copy. By default it refuses the watch."
    consistency: Consistency
  ): Change
}

"""
One message of a watch. There are three kinds:
- The changes that one revision made to the watched keys.
- A page of the initial snapshot, if the watch has \`current: true\`.
- A progress report without events.
"""
type Change {
  """
  All changes up to this revision have been delivered. Pass it as \`fromRevision\` to resume the
  watch. During an initial snapshot (\`current: true\`), the revision is 0 until the last page.
  """
  revision: BigInt!
  """
  The changes to the watched keys. The list is empty in progress reports. A watch sends one when it
  starts, and then every 30 seconds while idle.
  """
  events: [KeyEvent!]!
  """
  The position of this message in a snapshot, or null for other messages. A watch with \`current:
  true\` begins with a snapshot: the existing keys as PUT events, in key or index order.
  """
  snapshot: SnapshotPage
}

"""
The position of a page in a snapshot. A watch with \`current: true\` begins with a snapshot of the
existing keys, all read at the same revision. Changes follow after the last page.
"""
type SnapshotPage {
  """
  Whether this page begins a snapshot of the watched keys. If so, clear your local copy of the keys,
  because the snapshot replaces it.
  """
  first: Boolean!
  """
  Whether this page completes the snapshot of the watched keys.
  """
  last: Boolean!
}

"A change to one key. DELETE and EXPIRE events have no value, content type, version or creation revision."
type KeyEvent {
  "The type of change made to a key."
  type: KeyEventType!
  "The namespace that the key is in."
  namespace: String!
  "The key that changed."
  key: String!
  "The new value, as base64-encoded bytes."
  value: Bytes
  "The new value as text, or null if it is not valid UTF-8."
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
  "The tags stored with the key."
  tags: [Tag!]!
  "The version of the key after a PUT. 1 means that the PUT created the key."
  version: BigInt
  "The revision in which the key was created."
  createRevision: BigInt
  "The revision of this change."
  modRevision: BigInt!
  "The time when the key was created. Set only for PUT."
  createdAt: DateTime
  "The time of the last write to the key. Set only for PUT."
  updatedAt: DateTime
  "The time when the key expires, or null if it has no time to live."
  expiresAt: DateTime
  "The entry after the change, for updating a normalised cache. Set only for PUT."
  entry: Entry
  "The id of the entry. Use it to evict the entry from a normalised cache after a DELETE or EXPIRE."
  entryId: ID!
  "The entry before the change. Null unless the watch has \`previous: true\` and the key existed."
  previous: Entry
  "An opaque sort key, set on PUT events when watching an index or with \`reverse\`. For the order of the query, sort by this field, then by \`key\`."
  order: String
  """
  True if the key has dropped out of a watched index query or beyond \`limit\`, but still exists in
  the store. The event then has the type DELETE. False for a real deletion, and for all other
  events.
  """
  left: Boolean!
}

"The type of change made to a key."
enum KeyEventType {
  "The key was created or updated."
  PUT
  "The key was deleted or, in a watch with \`index\` or \`limit\`, has left the result."
  DELETE
  "The key expired."
  EXPIRE
}
`;
