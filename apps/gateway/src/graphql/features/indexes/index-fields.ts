/** Queries of secondary indexes. */
export const INDEXES = `
extend type Query {
  "The keys that an index finds, in the order of its fields, a page at a time. Pages that follow each other by cursor show one revision."
  index(
    "The name of the index."
    name: String!
    "The values of its first fields, as text: a number is written as in JSON. Without any, all keys match: look a value up with findOne."
    eq: [String!]
    "Keys whose next field has at least this value."
    from: String
    "Keys whose next field is below this value."
    to: String
    "Only keys that begin with it. Permissions are needed only for these."
    prefix: String
    "1 to 1000 entries in a page; a page ends at 3.5 MiB, too."
    first: Int = 100
    "The endCursor or nextCursor of the page before, or the cursor of an entry; all other arguments stay as they were."
    after: String
    "With true, each page reads the present instead of the revision of the first page. Use it with a normalised cache, so that mutations and events update every row."
    present: Boolean
    "From the highest value to the lowest one."
    reverse: Boolean
    "\\"default\\" when it is left out."
    namespace: String
    "Read the past: the keys as they were in this revision of the store."
    revision: BigInt
    "How new the answer is."
    consistency: Consistency = LINEARIZABLE
    "Wait until the store has reached this revision."
    minRevision: BigInt
  ): IndexPage
  "The first key that has this value in an index; null when there is none. Unlike index, it refuses a missing value."
  findOne(
    "The name of the index."
    index: String!
    "The values of its first fields, at least one, as text: a number is written as in JSON."
    eq: [String!]!
    "Only keys that begin with it. Permissions are needed only for these."
    prefix: String
    "\\"default\\" when it is left out."
    namespace: String
    "How new the answer is."
    consistency: Consistency = LINEARIZABLE
    "Wait until the store has reached this revision."
    minRevision: BigInt
  ): Entry
}

"A page of the entries that an index finds. It is a connection for Relay."
type IndexPage {
  "The entries with their cursors."
  edges: [EntryEdge!]!
  "The cursors of this page, and whether another page follows."
  pageInfo: PageInfo!
  "The entries."
  nodes: [Entry!]!
  "With this as after, the next page follows. Null: this is the last one."
  nextCursor: String
  "The number of matching keys in all pages. It visits each of them."
  totalCount: BigInt
  "The revision of the store that was read."
  revision: BigInt!
}
`;
