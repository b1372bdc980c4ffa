/** Time series. */
export const SERIES = `
extend type Query {
  "A page of the samples of a time series, or of buckets of them. All pages show one revision."
  series(
    "A series that does not exist has no samples."
    name: String!
    "Milliseconds since 1970, or a time with its zone in ISO 8601."
    from: String
    "The same. It is excluded."
    to: String
    "The length of a bucket, such as 5m. Without it, samples come as they are."
    step: String
    "The value of a bucket: AVG by default."
    aggregate: SeriesAggregate
    "Newest first."
    reverse: Boolean
    "1,000 by default, at most 10,000."
    limit: Int
    "nextCursor of the page before, with the same arguments otherwise."
    cursor: String
    "Without it: default."
    namespace: String
    "Read the past."
    revision: BigInt
    "How new the answer is."
    consistency: Consistency
    "Wait until the store has reached it."
    minRevision: BigInt
  ): SeriesPage!
}

extend type Mutation {
  "Appends up to 10,000 samples to a time series, all or none."
  seriesAppend(
    "The samples."
    input: SeriesAppendInput!
  ): SeriesAppended!
  "Deletes the samples of a time series in a range of time."
  seriesDelete(
    "The series and the range."
    input: SeriesDeleteInput!
  ): SeriesDeleted
}

"What becomes of the samples in a bucket."
enum SeriesAggregate {
  "Their mean."
  AVG
  "The smallest."
  MIN
  "The largest."
  MAX
  "Their sum."
  SUM
  "Their number."
  COUNT
  "The earliest."
  FIRST
  "The latest."
  LAST
}

"Samples or buckets, in order of time."
type SeriesPage {
  "Buckets without a sample are left out."
  samples: [Sample!]!
  "The revision that was read."
  revision: BigInt!
  "Null: this is the last page."
  nextCursor: String
  "True if the newest one is first, otherwise null."
  reversed: Boolean
  "A warning that from or to looks like seconds, otherwise null."
  warning: String
}

"A sample, or a bucket."
type Sample {
  "Milliseconds since 1970. Of a bucket: its start."
  timeMs: BigInt!
  "Of a bucket: its aggregate."
  value: Float!
}

"An append that is committed."
type SeriesAppended {
  "Of all its samples."
  revision: BigInt!
  "True if a sample had keepOthers, otherwise null."
  keptOthers: Boolean
  "A warning that a time looks like seconds, otherwise null."
  warning: String
}

"Samples for one series."
input SeriesAppendInput {
  "The first append creates the series."
  name: String!
  "In any order. One replaces an earlier one with the same time."
  samples: [SampleInput!]!
  "How long they are kept, from now on. Without it they do not expire."
  retentionSeconds: BigInt
  "Without it: default."
  namespace: String
  "The same request with the same key is applied once."
  idempotencyKey: String
}

"A number at a time."
input SampleInput {
  "Milliseconds since 1970."
  timeMs: BigInt!
  "What was measured."
  value: Float!
  "It is stored beside earlier samples with the same time, and does not replace them."
  keepOthers: Boolean
}

"A range of time in one series. One of from and to is needed."
input SeriesDeleteInput {
  "A series that does not exist has no samples."
  name: String!
  "Milliseconds since 1970, or a time with its zone in ISO 8601."
  from: String
  "The same. It is excluded."
  to: String
  "Without it: default."
  namespace: String
}

"A deletion that is committed."
type SeriesDeleted {
  "The number of stored samples, including those that later appends had replaced."
  deleted: BigInt!
  "From this revision on, all of them are gone."
  revision: BigInt!
}
`;
