/** The status of the cluster, as its nodes report it. */
export const STATUS = `
extend type Query {
  "Reads the status of the cluster, as reported by its nodes."
  status: ClusterStatus
}

"The status of the cluster. A field is null if no node reported it."
type ClusterStatus {
  "The name that the cluster was configured with."
  cluster: String!
  "The unique id that was assigned to the cluster when it was created."
  clusterId: String
  "The highest revision that any storage replica has applied."
  revision: BigInt
  """
  The Raft groups of the cluster. A cluster has exactly one.
  """
  groups: [GroupStatus!]!
  "The status of the gateway that served this request. Other gateways are not listed."
  gateways: [GatewayStatus!]!
  "The status of the NATS server, or null if the cluster runs without one."
  nats: NatsStatus
  """
  The features that are disabled because the NATS server is too old. If the gateway runs without
  NATS, the list is \`["nats"]\`.
  """
  featuresOff: [String!]!
  "The software version of the gateway that served this request."
  version: String!
  "The oldest readable revision and the history retention policy."
  history: HistoryStatus
  "The disk capacity and request capacity of each node that responded."
  capacity: [Capacity!]!
  "Everything that needs an operator's attention, critical problems first."
  problems: [StatusProblem!]!
}

"A condition that needs an operator's attention."
type StatusProblem {
  "The kind of problem, such as \`disk-stalled\`. \`kvstore docs health\` lists the codes."
  code: String!
  "The severity of the problem: \`critical\` or \`warning\`."
  level: String!
  "The affected member or gateway, or null if the problem concerns the whole store."
  member: String
  "The member's services that the problem makes unhealthy: \`consensus\`, \`storage\`, both or none."
  services: [String!]!
  "The name of the affected sink or namespace, if any."
  subject: String
  "A description of what is wrong. The wording may change, so programs should use \`code\`."
  text: String!
  "The recommended action."
  remedy: String!
}

"The current and projected usage of one resource of a node."
type Capacity {
  "The name of the node."
  node: String!
  "The measured resource: \`storage\` (bytes of disk space) or \`requests\` (requests per second)."
  resource: String!
  """
  The alert level of the current usage: \`ok\` (below the warning threshold), \`warning\` (that
  threshold is reached) or \`critical\` (the critical threshold is reached).
  """
  level: String!
  """
  The current usage of the resource. For \`storage\`, the bytes used on the node's disk, by any
  program. For \`requests\`, the reads and writes per second in the last minute.
  """
  used: BigInt!
  """
  The capacity of the resource. For \`storage\`, this is the disk size in bytes. For \`requests\`,
  this is a configured estimate of the node's maximum requests per second. The estimate is not
  enforced.
  """
  limit: BigInt!
  "The current usage of the node's disk space or request capacity, as a percentage."
  usedPercent: Int!
  """
  The usage at which the resource's alert level becomes \`warning\`, as a percentage of its
  capacity.
  """
  warningPercent: Int!
  """
  The usage at which the resource's alert level becomes \`critical\`, as a percentage of its
  capacity.
  """
  criticalPercent: Int!
  """
  The rate at which usage grows, such as 10GB/month for storage or 15%/quarter for requests. Null if
  unknown.
  """
  growth: String
  "The number of days that the usage projection looks ahead."
  horizonDays: Int!
  """
  The expected usage \`horizonDays\` days from now, in bytes for storage or in requests per second.
  Null if the growth rate is unknown.
  """
  projected: BigInt
  """
  The expected number of days until usage reaches the warning threshold. Null if unknown, or more
  than \`horizonDays\` days away.
  """
  warningInDays: Int
  """
  The expected number of days until usage reaches the critical threshold. Null if unknown, or more
  than \`horizonDays\` days away.
  """
  criticalInDays: Int
}

"The oldest readable revision and the history retention policy."
type HistoryStatus {
  "The oldest revision that can be read."
  oldest: BigInt!
  "The time when the oldest readable revision was written. Null if no history has been discarded yet."
  oldestAt: DateTime
  "The time for which history stays readable, in seconds. 0 means no age limit."
  ageSeconds: BigInt!
  "The maximum number of past revisions to keep. 0 means no limit."
  revisions: BigInt!
}

"The status of a Raft group: the members that replicate one log."
type GroupStatus {
  "The name of the Raft group."
  group: String!
  "The current Raft term, which increases with every election."
  term: BigInt
  "The name of the leader node, or null if there is no leader."
  leader: String
  "The index of the last committed entry of the Raft log."
  commitIndex: BigInt
  "All members of the Raft group, including those that did not respond."
  members: [MemberStatus!]!
}

"The status of one node in a Raft group."
type MemberStatus {
  "The name of the node."
  node: String!
  "The role of the member: \`voter\`, or \`learner\` if it does not vote yet."
  role: String!
  "The Raft state of the member: \`leader\`, \`follower\` or \`candidate\`."
  raftState: String
  "The highest index at which this member's log is known to match the leader's."
  matchIndex: BigInt
  "Whether the member keeps up with replication."
  healthy: Boolean!
  "The code of the problem that makes the member's consensus service unhealthy, if it is known."
  fault: String
  "The host name of the machine that runs the member's consensus service."
  host: String
  "The status of the member's Raft log. Null if its consensus service did not respond."
  log: LogStatus
  "The status of the member's storage replica. Null if the replica did not respond."
  storage: StorageStatus
}

"The status of a member's Raft log on disk."
type LogStatus {
  "The index of the oldest entry still in the log."
  firstIndex: BigInt!
  "The index of the newest entry in the log."
  lastIndex: BigInt!
  "The size of the log files, in bytes."
  bytes: BigInt!
}

"The status of a member's storage replica."
type StorageStatus {
  "The index of the last Raft log entry that the storage replica has applied."
  appliedIndex: BigInt!
  "The index of the last Raft log entry whose changes the storage replica has persisted to disk."
  durableIndex: BigInt!
  "Whether the storage replica can serve requests."
  healthy: Boolean!
  "The code of the problem that makes the storage replica unhealthy, if it is known."
  fault: String
  "The host name of the machine that runs the storage replica."
  host: String
  "The number of keys in the storage replica."
  keys: BigInt!
  "The total size of the keys and their values, in bytes."
  bytes: BigInt!
  """
  A checksum of the Raft log up to the last entry that the storage replica has applied. Replicas
  that have applied the same entries have the same checksum.
  """
  chain: BigInt!
}

"The status of a gateway, the process that serves client requests."
type GatewayStatus {
  "The name of the gateway."
  name: String!
  "Whether the gateway can serve requests."
  healthy: Boolean!
}

"The status of the NATS server that the gateway is connected to."
type NatsStatus {
  "The version of the NATS server."
  version: String!
  "Whether the NATS server has JetStream enabled."
  jetstream: Boolean!
  "Whether the gateway is currently connected to the NATS server."
  connected: Boolean!
}
`;
