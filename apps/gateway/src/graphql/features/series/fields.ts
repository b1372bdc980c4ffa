/** Schema fields for time series. */
import {
  CONSISTENCY,
  CURSOR,
  IDEMPOTENCY_KEY,
  MIN_REVISION,
  REVISION_OR_TIME,
  namespaceOf,
} from '../../schema/shared-arguments.ts';

export const SERIES = `
extend type Query {
  """
  Reads a page of a time series, as raw samples or aggregated into time buckets. All pages are read
  at the same revision.
  """
  series(
    "The name of the time series. A series that does not exist is treated as empty."
    name: String!
    "Inclusive start of the time range: Unix time in milliseconds, or ISO 8601 with a time zone. Default: no bound."
    from: String
    "Exclusive end of the time range: Unix time in milliseconds, or ISO 8601 with a time zone. Default: no bound."
    to: String
    """
    The length of the time intervals to divide the series into, such as 5m. The samples in each
    interval are aggregated into one value. Default: raw samples are returned.
    """
    step: String
    """
    The function that aggregates the samples in each time interval of length \`step\`. Requires
    \`step\`. Default: AVG.
    """
    aggregate: SeriesAggregate
    """
    If true, the newest samples come first. Default: false.
    """
    reverse: Boolean
    """
    The maximum number of samples in a page, up to 10,000. Default: 1,000. If \`step\` is set, each
    aggregated interval counts as one sample.
    """
    limit: Int
    ${CURSOR}
    ${namespaceOf('time series')}
    ${REVISION_OR_TIME}
    ${CONSISTENCY}
    ${MIN_REVISION}
  ): SeriesPage!
}

extend type Mutation {
  """
  Appends up to 10,000 samples to a time series atomically. Their timestamps may fall in at most 500
  different hours.
  """
  seriesAppend(
    "The time series and the samples to append to it."
    input: SeriesAppendInput!
  ): SeriesAppended!
  "Deletes all samples within a time range from a time series."
  seriesDelete(
    "The time series and the time range to delete."
    input: SeriesDeleteInput!
  ): SeriesDeleted
}

"""
The function that aggregates the samples in each time interval of a \`series\` query with \`step\`.
"""
enum SeriesAggregate {
  "The mean of the values in each time interval of a \`series\` query with \`step\`."
  AVG
  "The smallest value in each time interval of a \`series\` query with \`step\`."
  MIN
  "The largest value in each time interval of a \`series\` query with \`step\`."
  MAX
  "The sum of the values in each time interval of a \`series\` query with \`step\`."
  SUM
  "The number of samples in each time interval of a \`series\` query with \`step\`."
  COUNT
  "The value of the earliest sample in each time interval of a \`series\` query with \`step\`."
  FIRST
  "The value of the latest sample in each time interval of a \`series\` query with \`step\`."
  LAST
}

"A page of a time series, in time order: raw samples, or one aggregate per time interval."
type SeriesPage {
  """
  The samples of this page, in time order. In a \`series\` query with \`step\`, each is the
  aggregate of one time interval, and intervals without samples are omitted.
  """
  samples: [Sample!]!
  "The store revision at which the data was read."
  revision: BigInt!
  "The cursor to pass as \`cursor\` to fetch the next page. Null on the last page."
  nextCursor: String
  "True if the samples are ordered newest first, otherwise null."
  reversed: Boolean
  "A warning if \`from\` or \`to\` appears to be in seconds instead of milliseconds, otherwise null."
  warning: String
}

"One point of a time series: a raw sample or an aggregated time bucket."
type Sample {
  """
  The time of the sample, as Unix time in milliseconds. In a \`series\` query with \`step\`, it is
  the start of the aggregated time interval.
  """
  timeMs: BigInt!
  """
  The value of the sample. If the query has a \`step\`, this is the aggregate of one time interval,
  such as its average.
  """
  value: Float!
}

"The result of \`seriesAppend\`."
type SeriesAppended {
  "The store revision in which all the samples were written."
  revision: BigInt!
  """
  True if at least one sample had \`keepOthers: true\`, and so did not replace stored samples with
  its timestamp. Otherwise null.
  """
  keptOthers: Boolean
  "A warning if a sample's time appears to be in seconds instead of milliseconds, otherwise null."
  warning: String
}

"The time series and the samples to append to it."
input SeriesAppendInput {
  "The name of the time series. The first append creates the series."
  name: String!
  """
  The samples to append, in any order. By default, a new sample replaces a stored one with the same
  timestamp. To keep both, set \`keepOthers\` on the new sample.
  """
  samples: [SampleInput!]!
  "How long to keep these samples, in seconds from now. Default: they do not expire."
  retentionSeconds: BigInt
  ${namespaceOf('time series')}
  ${IDEMPOTENCY_KEY}
}

"One measurement to append to a time series."
input SampleInput {
  """
  The time of the sample, as Unix time in milliseconds. Must be above 0.
  """
  timeMs: BigInt!
  "The measured value."
  value: Float!
  "If true, samples already stored at this timestamp are kept instead of replaced. Default: false."
  keepOthers: Boolean
}

"The time range to delete from a time series. At least one of \`from\` and \`to\` is required."
input SeriesDeleteInput {
  "The name of the time series. A series that does not exist is treated as empty."
  name: String!
  "Inclusive start of the time range: Unix time in milliseconds (13 digits, or 0), or ISO 8601 with a time zone. Default: no bound."
  from: String
  "Exclusive end of the time range: Unix time in milliseconds (13 digits, or 0), or ISO 8601 with a time zone. Default: no bound."
  to: String
  ${namespaceOf('time series')}
}

"The result of \`seriesDelete\`."
type SeriesDeleted {
  """
  The number of deleted samples. The count includes overwritten samples, which remain stored
  although reads do not show them.
  """
  deleted: BigInt!
  "The store revision at which the deletion was complete."
  revision: BigInt!
}
`;
