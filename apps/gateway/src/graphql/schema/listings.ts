/** Listings of keys, in pages. */
import {
  CONSISTENCY,
  FIRST,
  KEY_BOUNDS,
  MIN_REVISION,
  PREFIX,
  PRESENT,
  REVISION_OR_TIME,
  namespaceOf,
} from './shared-arguments.ts';

const AFTER = `
  """
  The cursor to continue after: the previous page's \`endCursor\`, or an edge's \`cursor\`. Keep
  the other arguments unchanged.
  """
  after: String`;

export const LISTINGS = `
extend type Query {
  "Lists keys in byte order, one page at a time. By default, all pages are read at the revision of the first page."
  keys(
    ${PREFIX}
    ${KEY_BOUNDS}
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
    ${FIRST}
    ${AFTER}
    ${PRESENT}
    "If true, lists keys in descending order. Default: false."
    reverse: Boolean
    ${namespaceOf('keys')}
    ${REVISION_OR_TIME}
    ${CONSISTENCY}
    ${MIN_REVISION}
  ): EntryConnection
  "Lists the versions of one key, newest first, including its deletions and expirations."
  history(
    "The key whose versions are listed."
    key: String!
    ${FIRST}
    ${AFTER}
    ${namespaceOf('key')}
    ${CONSISTENCY}
    ${MIN_REVISION}
  ): EntryConnection
  "Lists the revisions that changed a folder, newest first, each with the keys that it wrote and removed."
  revisions(
    ${PREFIX}
    "The maximum number of revisions in a page, up to 1,000. Default: 100. A page may have fewer, or none, even if more follow."
    limit: Int
    "The \`nextCursor\` of the previous page. Default: the first page."
    cursor: String
    ${namespaceOf('keys')}
    ${CONSISTENCY}
    ${MIN_REVISION}
  ): RevisionPage
  "Lists the namespaces that contain at least one key."
  namespaces(
    ${CONSISTENCY}
    ${MIN_REVISION}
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

"A page of the revisions that changed a folder."
type RevisionPage {
  "The revisions, newest first."
  revisions: [Revision!]!
  "The cursor to pass as \`cursor\` to fetch the next page. Null on the last page."
  nextCursor: String
  "On the last page, the revision from which history is retained. Changes up to it are no longer known."
  oldest: BigInt
  "The store revision at which the data was read."
  revision: BigInt!
}

"""
The changes that one revision made to a folder. To get the values, read a key at this revision and
at the one before it.
"""
type Revision {
  "The number of the revision."
  revision: BigInt!
  "The time of the revision, by the store's clock."
  time: DateTime!
  "The first changes: at most 4,096, with at most 256 KiB of keys."
  changes: [KeyChange!]!
  "The number of keys of the folder that the revision changed, including those that \`changes\` leaves out."
  changeCount: BigInt!
  """
  The caller that made the revision, or the store's own work in parentheses, such as \`(expiry)\` or
  \`(restore)\`. Null without a login, and if the reader may not see it.
  """
  author: String
  "The message of the write, if it had one, and if the reader may see \`author\`."
  message: String
}

"A change of one key."
type KeyChange {
  "The type of the change."
  type: KeyEventType!
  "The key that was changed."
  key: String!
  "The version of the key after a PUT. 1 means that the PUT created the key. 0 after a removal."
  version: BigInt!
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
