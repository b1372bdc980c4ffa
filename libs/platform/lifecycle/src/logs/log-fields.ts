/**
 * Every field that a log line may have besides `level`, `time` and `msg`: one name per meaning. The
 * manual's page on faults lists them.
 */
export const logFields = {
  cause: 'why it is so',
  consequence: 'what follows from it until it is over',
  remedy: 'what an operator can do',
  code: 'the kind of cause, in one fixed word',
  err: 'an unexpected error, with its stack',
  node: 'name of a member of the cluster',
  nodes: 'names of several',
  gateway: 'name of a gateway',
  from: 'processes that sent something, as `storage/node-2`',
  cluster_id: 'id of the cluster, made when it was founded',
  path: 'file or directory',
  http_port: 'port of REST and GraphQL',
  lane: 'which of the two connections to NATS: `control` or `data`',
  subject: 'subject at NATS',
  stream: 'name of a JetStream stream',
  frames: 'number of frames by the reason why they were refused',
  term: 'Raft term',
  epoch: 'epoch of the archived log',
  index: 'an entry of the log',
  first_index: 'the first entry that the log still has',
  bytes: 'a size',
  duration_ms: 'how long it took, or has lasted',
  again_in_ms: 'when it is tried again',
  attempts: 'how often it was tried',
  backup: 'id of a backup',
  backups: 'ids of several',
  keys: 'number of keys',
  operation: 'what was asked for',
  protocol: 'of a request: `rest`, `grpc` or `graphql`',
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
