/** What fills the store, what is hot, and aggregates of values. */
const SCAN = `
    "Keys that begin with it; without it all."
    prefix: String
    "Without it: default."
    namespace: String
    "Read the past."
    revision: BigInt
    "If time runs short, answer for the keys so far, with nextCursor. Otherwise that is DEADLINE_EXCEEDED."
    paged: Boolean
    "nextCursor of the page before, with the same arguments otherwise."
    cursor: String
    "How new the answer is."
    consistency: Consistency
    "Wait until the store has reached it."
    minRevision: BigInt`;

const PAGE = `
  "The revision that was read."
  revision: BigInt!
  "Of a paged scan that is not complete. The figures of all pages add up."
  nextCursor: String`;

const FIGURES = `
  "The values that were counted."
  count: BigInt!
  "Null without a number."
  sum: Float
  "Null without a number."
  min: Float
  "Null without a number."
  max: Float`;

export const ANALYTICS = `
extend type Query {
  "The number and the size of keys, with the largest folders, at one revision."
  usage(${SCAN}
    "It ends the name of a folder. Without it, each key is a group."
    delimiter: String
    "Of groups: 100 by default, at most 1,000."
    limit: Int
  ): Usage!
  "Count, sum, minimum and maximum of a field of JSON values, at one revision."
  aggregate(${SCAN}
    "A JSON pointer to a number. Without it: the whole value, or with groupBy only counts."
    field: String
    "A JSON pointer to a string, an integer or a boolean. There may be 1,000 groups."
    groupBy: String
  ): Aggregate!
  "The keys that this gateway has read and written most in the last minute."
  hotKeys(
    "Without it: all namespaces."
    onlyNamespace: String
    "20 by default, at most 100."
    limit: Int
  ): HotKeys!
}

"What the keys with a prefix take."
type Usage {
  "Their number."
  keys: BigInt!
  "The size of keys and values."
  bytes: BigInt!
  "The largest first."
  groups: [UsageGroup!]!${PAGE}
}

"A folder, or a key that is in none."
type UsageGroup {
  "The key, or what the keys of the folder begin with."
  name: String!
  "False: it is one key."
  folder: Boolean!
  "Its number of keys."
  keys: BigInt!
  "The size of its keys and values."
  bytes: BigInt!
}

"The figures of all values that could be read."
type Aggregate {${FIGURES}
  "With groupBy."
  groups: [AggregateGroup!]!
  "The keys that are not in the figures."
  skipped: [SkippedKeys!]!${PAGE}
}

"The figures of the values that agree in groupBy."
type AggregateGroup {
  "What they have there, as JSON."
  group: String!${FIGURES}
}

"Keys that an aggregate has left out for one reason."
type SkippedKeys {
  "not_json, too_deep, duplicate_member, large, compressed, no_field, not_a_number or no_group."
  reason: String!
  "Their number."
  keys: BigInt!
  "One to look at."
  firstKey: String!
}

"The hottest keys of one gateway."
type HotKeys {
  "The requests of other gateways are not counted."
  gateway: String!
  "The time that the figures cover."
  seconds: Int!
  "The hottest first. Only keys that the caller may list."
  keys: [HotKey!]!
}

"How often a key was used. Under load, these are estimates from samples."
type HotKey {
  "Of the key."
  namespace: String!
  "It need not exist."
  key: String!
  "Gets, also in batches and transactions."
  reads: BigInt!
  "Puts, deletes and other changes."
  writes: BigInt!
}
`;
