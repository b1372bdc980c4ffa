/** Subscriptions to changes of keys. */
import { JSON_FIELD } from './json.ts';

export const WATCHES = `
"Streams live changes, over a WebSocket to /graphql (graphql-transport-ws) or as server-sent events (graphql-sse)."
type Subscription {
  """
  Streams the changes to one key, a prefix, a key range, or the result of an index query. Each
  change is delivered once and in order.
  """
  watch(
    "Selects only keys with this prefix. Default: all keys."
    prefix: String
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
    Whether the watch first sends a snapshot of the existing keys, and then their changes. Resuming
    with a \`fromRevision\` above 0 skips the snapshot. If changes that the watch still needs have
    been discarded from history, it sends a new snapshot instead of failing. Default: false.
    """
    current: Boolean
    "If true, each event includes the entry as it was before the change. Default: false."
    previous: Boolean
    "The namespace of the keys. Default: \`default\`."
    namespace: String
    "The name of an index, which turns the watch into a live query. A PUT event is sent when a key starts to match or a matching key changes, and a DELETE event when a key stops matching. Can be combined with \`prefix\`."
    index: String
    """
    The values that the fields of the secondary index named by \`index\` must equal, in order from
    the first field. Pass a number as a string, such as \`"42"\`. If \`eq\` is omitted or its
    variable has no value, all indexed keys match, so declare the variable non-null.
    """
    eq: [String!]
    """
    Inclusive lower bound for the first field of the queried secondary index. If \`eq\` fixes the
    values of the first N fields, the bound applies to field N + 1. Default: no bound.
    """
    from: String
    """
    Exclusive upper bound for the first field of the queried secondary index. If \`eq\` fixes the
    values of the first N fields, the bound applies to field N + 1. Default: no bound.
    """
    to: String
    """
    The id of a lease that the gateway keeps alive while the subscription is open. The subscription
    fails with LEASE_NOT_FOUND if the lease has expired or was revoked.
    """
    lease: BigInt
    """
    Whether the subscription watches no keys and only keeps alive the lease given in the \`lease\`
    argument. Default: false.
    """
    leaseOnly: Boolean
  ): Change
}

"""
One message of a watch: the changes that one revision made to the watched keys, a page of the
existing keys (with \`current: true\`), or a progress report without events.
"""
type Change {
  """
  The store revision up to which all changes have been delivered. Pass it as \`fromRevision\` to
  resume the watch. While a watch with \`current: true\` sends the existing keys, it is 0 on every
  page except the last.
  """
  revision: BigInt!
  """
  The changes to the watched keys. Empty in the first message, which reports the starting revision,
  and in the progress message sent every 30 seconds while idle.
  """
  events: [KeyEvent!]!
  """
  A watch with \`current: true\` first sends the existing keys, as pages of PUT events in key or index
  order. This field says whether the message is the first or last of those pages. Null if the
  message is not such a page.
  """
  snapshot: SnapshotPage
}

"""
The flags that mark the first and last page of the existing keys that a watch with \`current: true\`
sends. All pages are read at the same revision, and later changes are delivered only after the last
page.
"""
type SnapshotPage {
  """
  Whether this is the first page of the existing keys that a watch with \`current: true\` sends. If
  so, discard the keys received earlier from this watch: this page and the following pages replace
  them.
  """
  first: Boolean!
  "Whether this is the last page of the existing keys that a watch with \`current: true\` sends."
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
  The size of the value in bytes, set only if the value was too large to include: \`value\`,
  \`text\` and \`json\` are then null. Listings, batches, transactions and events omit values above
  320 KiB. Read the value with the \`key\` query or GET /api/v1/keys/{key}.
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
  "The time when the key expires, or null if it has no time to live."
  expiresAt: DateTime
  "The entry after the change, for updating a normalised cache. Set only for PUT."
  entry: Entry
  "The id of the entry. Use it to evict the entry from a normalised cache after a DELETE or EXPIRE."
  entryId: ID!
  "The entry before the change. Null unless the watch has \`previous: true\` and the key existed."
  previous: Entry
  "An opaque sort key, set on PUT events when watching an index. For index order, sort by this field, then by \`key\`."
  order: String
  """
  Whether the key still exists but no longer matches the watched index query. True only on DELETE
  events of a watch with \`index\`.
  """
  left: Boolean!
}

"The type of change made to a key."
enum KeyEventType {
  "The key was created or updated."
  PUT
  "The key was deleted or, in a watch with \`index\`, no longer matches the query."
  DELETE
  "The key expired."
  EXPIRE
}
`;
