/**
 * Every field that a log line may have besides `level`, `time` and `msg`: one name per meaning. The
 * manual's page on faults lists them.
 */
export const logFields = {
  cause: 'why it happened',
  consequence: 'the impact until it is resolved',
  remedy: 'what an operator can do',
  code: 'a stable code for the kind of cause',
  err: 'an unexpected error, with its stack',
  node: 'name of a member of the cluster',
  nodes: 'names of several members',
  gateway: 'name of a gateway',
  from: 'processes that sent something, as `storage/node-2`',
  cluster_id: 'id of the cluster, generated when it was created',
  path: 'file or directory',
  http_port: 'port of REST and GraphQL',
  lane: 'which of the two connections to NATS: `control` or `data`',
  subject: 'subject of a NATS message',
  stream: 'name of a JetStream stream',
  frames: 'number of refused frames, by reason',
  term: 'Raft term',
  epoch: 'epoch of the archived log',
  index: 'index of a log entry',
  first_index: 'the first entry that the log still has',
  bytes: 'a size',
  duration_ms: 'how long it took, or has lasted',
  again_in_ms: 'time until the next retry',
  attempts: 'number of attempts so far',
  backup: 'id of a backup',
  backups: 'ids of several backups',
  keys: 'number of keys',
  operation: 'the requested operation',
  protocol: 'protocol of a request: `rest`, `grpc` or `graphql`',
  target: 'path of a REST request, without its query',
  client: 'address that a request came from',
  trace_id: 'id of the trace of a request',
  request_id: 'id of the request, as in the answer to the client',
} as const;

export type LogField = keyof typeof logFields;

/** Makes unknown field names a type error, even if they come from a spread. */
export type KnownFields<Given> = Readonly<Given> & {
  readonly [Name in Exclude<keyof Given, LogField>]: never;
};
