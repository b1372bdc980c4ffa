/** Listings of keys, in pages. */
export const LISTINGS = `
extend type Query {
  "Lists keys in byte order, one page at a time. By default, all pages are read at the revision of the first page."
  keys(
    "Selects only keys with this prefix. Default: all keys."
    prefix: String
    "Inclusive lower bound of the key range. Can be combined with \`prefix\`."
    start: String
    "Exclusive upper bound of the key range. Can be combined with \`prefix\`."
    end: String
    """
    A separator, such as /, that groups keys like folders. A key that contains it after \`prefix\`
    is not returned as an entry: its folder, such as users/ for users/ada, is listed once in
    \`prefixes\`.
    """
    delimiter: String
    """
    The sampling interval: N returns the first key and every Nth key after it, which is useful for
    splitting a range. The only entry fields that may then be selected are \`id\`, \`namespace\`,
    \`key\`, \`version\` and \`modRevision\`.
    """
    every: Int
    "The maximum number of entries in a page, 1 to 1,000. A page is also limited to 3.5 MiB."
    first: Int = 100
    """
    The cursor to continue after: the previous page's \`endCursor\`, or an edge's \`cursor\`. Keep
    the other arguments unchanged.
    """
    after: String
    """
    Whether to read each page at the current revision, instead of at the revision of the first page.
    Set it if you use a normalised cache. Otherwise a key that has changed since the first page is
    returned as a past version with a different id, which mutations and events do not update in the
    cache. Default: false.
    """
    present: Boolean
    "If true, lists keys in descending order. Default: false."
    reverse: Boolean
    "The namespace of the keys. Default: \`default\`."
    namespace: String
    "The store revision to read at, for a historical read. Default: the current revision."
    revision: BigInt
    "The consistency level of the read. Default: LINEARIZABLE."
    consistency: Consistency = LINEARIZABLE
    """
    The store revision that the read must at least see, such as that of your last write. The read
    waits until the store has reached it. Required with SESSION consistency.
    """
    minRevision: BigInt
  ): EntryConnection
  "Lists the versions of one key, newest first, including its deletions and expirations."
  history(
    "The key whose versions are listed."
    key: String!
    "The maximum number of entries in a page, 1 to 1,000. A page is also limited to 3.5 MiB."
    first: Int = 100
    """
    The cursor to continue after: the previous page's \`endCursor\`, or an edge's \`cursor\`. Keep
    the other arguments unchanged.
    """
    after: String
    "The namespace of the key. Default: \`default\`."
    namespace: String
    "The consistency level of the read. Default: LINEARIZABLE."
    consistency: Consistency = LINEARIZABLE
    """
    The store revision that the read must at least see, such as that of your last write. The read
    waits until the store has reached it. Required with SESSION consistency.
    """
    minRevision: BigInt
  ): EntryConnection
  "Lists the namespaces that contain at least one key."
  namespaces(
    "The consistency level of the read. Default: LINEARIZABLE."
    consistency: Consistency = LINEARIZABLE
    """
    The store revision that the read must at least see, such as that of your last write. The read
    waits until the store has reached it. Required with SESSION consistency.
    """
    minRevision: BigInt
  ): [Namespace!]
}

"""
A page of entries, as a Relay connection. The \`keys\` query avoids reading stored values if it
selects no entry fields other than \`id\`, \`namespace\`, \`key\`, \`version\` and \`modRevision\`.
"""
type EntryConnection {
  "The entries with their cursors."
  edges: [EntryEdge!]!
  "The entries of this page, without cursors."
  nodes: [Entry!]!
  "The cursors of a page, and whether another page follows."
  pageInfo: PageInfo!
  "The number of matching keys across all pages. Requires a scan of all matching keys. Null for \`history\`."
  totalCount: BigInt
  """
  The folders that \`delimiter\` groups keys into, such as users/ for the key users/ada. Each ends
  with the delimiter, and its keys are not returned as entries.
  """
  prefixes: [String!]!
  "The store revision at which the data was read."
  revision: BigInt
  """
  The oldest store revision that can still be read. Set only by the \`history\` query, whose versions
  go back to the one that was current at this revision.
  """
  oldest: BigInt
}

"A separate key space within the store."
type Namespace {
  "The name of the namespace."
  name: String!
  "The number of keys in the namespace."
  keys: BigInt!
  "The total size of the keys and their values, in bytes."
  bytes: BigInt!
}

"An entry with its pagination cursor."
type EntryEdge {
  "The cursor of this entry. Pass it as \`after\` to fetch the entries that follow."
  cursor: String!
  "The entry at this position in the page."
  node: Entry!
}

"The cursors of a page, and whether another page follows."
type PageInfo {
  "Whether more entries follow."
  hasNextPage: Boolean!
  "Whether this page was requested with an \`after\` cursor."
  hasPreviousPage: Boolean!
  "The cursor of the first entry."
  startCursor: String
  "The cursor at the end of this page. Pass it as \`after\` to fetch the next page."
  endCursor: String
}
`;
