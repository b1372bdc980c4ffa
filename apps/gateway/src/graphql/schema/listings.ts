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
    A separator that groups keys into folders. For example, with / the keys users/ada and users/bob
    are not listed as entries. Their folder users/ is listed once in \`prefixes\` instead.
    Separators within \`prefix\` itself are ignored.
    """
    delimiter: String
    """
    Returns only every Nth key, starting with the first. Use this to split a range into equal parts.
    With this argument, you can select only the entry fields \`id\`, \`namespace\`, \`key\`,
    \`version\` and \`modRevision\`.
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
    If true, each page shows the latest data. By default, all pages show the store as it was when
    the first page was read.

    Set this to true with a normalised client cache, such as Apollo's. Otherwise later pages may
    contain past versions of keys. These have separate ids, so the cache never updates them.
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
    The minimum store revision for this read. The read waits until the store has reached that
    revision. To be sure to see your own write, pass its revision. Required with SESSION
    consistency.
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
    The minimum store revision for this read. The read waits until the store has reached that
    revision. To be sure to see your own write, pass its revision. Required with SESSION
    consistency.
    """
    minRevision: BigInt
  ): EntryConnection
  "Lists the namespaces that contain at least one key."
  namespaces(
    "The consistency level of the read. Default: LINEARIZABLE."
    consistency: Consistency = LINEARIZABLE
    """
    The minimum store revision for this read. The read waits until the store has reached that
    revision. To be sure to see your own write, pass its revision. Required with SESSION
    consistency.
    """
    minRevision: BigInt
  ): [Namespace!]
}

"""
A page of entries, as a Relay connection. The \`keys\` query is cheaper if you select only \`id\`,
\`namespace\`, \`key\`, \`version\` and \`modRevision\`, because no values are read then.
"""
type EntryConnection {
  "The entries with their cursors."
  edges: [EntryEdge!]!
  "The entries of this page, without cursors."
  nodes: [Entry!]!
  "The cursors of a page, and whether another page follows."
  pageInfo: PageInfo!
  """
  The number of results across all pages. With \`delimiter\`, a folder counts as one result. With
  \`every\`, only the sampled keys count. Requires a scan of all matching keys. Null for
  \`history\`.
  """
  totalCount: BigInt
  """
  The folders in this page, if the query has a \`delimiter\`. For example, with the delimiter /, the
  folder users/ is listed here in place of the keys users/ada and users/bob.
  """
  prefixes: [String!]!
  "The store revision at which the data was read."
  revision: BigInt
  """
  The oldest store revision that can still be read. Earlier history has been discarded. Set only by
  the \`history\` query.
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
