/**
 * Every option of the services, once: key, type, default, meaning. Flags, environment variables,
 * file paths, validation, `--help` and the reference page are derived from this table. An option
 * is listed only when something uses it.
 */
import { capacityPlan } from './capacity-plan.ts';
import {
  alwaysTrue,
  auditEvents,
  byteSize,
  CIPHER_SUITES,
  cipherSuites,
  documents,
  duration,
  host,
  integer,
  interval,
  masterKeys,
  name,
  names,
  gatewayUrls,
  keyPrefix,
  namespace,
  natsUrls,
  peers,
  period,
  networks,
  oneOf,
  origins,
  path,
  port,
  proxyHeaders,
  receiverUrl,
  secret,
  secretOrNone,
  share,
  text,
  type OptionType,
} from './option-type.ts';

export interface OptionRow<T> {
  /** Name in the file and base of the flag and the variable: `http_port`. */
  readonly key: string;
  /** The mapping of `kvstore.yaml` that holds it, as `a.b` if it is within another; undefined: the top level. */
  readonly section: string | undefined;
  /** Its name in that mapping, if it differs from the key. */
  readonly nameInSection?: string;
  readonly type: OptionType<T>;
  /** As a user would write it; undefined: no default, the option may stay unset. */
  readonly default: string | undefined;
  /** Never on a command line, where every process of the machine can read it. */
  readonly secret: boolean;
  readonly doc: string;
}

const KiB = 1024;
const MiB = 1024 ** 2;
const GiB = 1024 ** 3;

export const configTable = {
  dataDir: row(
    'data_dir',
    path,
    './data',
    'Directory of the data; each process uses a folder of its own below it.',
  ),
  cluster: row(
    'cluster',
    name,
    'dev',
    'Name of the cluster; a data directory belongs to one cluster forever.',
  ),
  clusterSecret: secretRow(
    'cluster_secret',
    'Key of the message authentication between the processes of a cluster; generated into the data directory when unset.',
  ),
  clusterSecretAlso: {
    ...secretRow(
      'cluster_secret_also',
      'A second secret that is accepted from the other processes, while cluster_secret is changed; an empty file: none.',
    ),
    type: secretOrNone,
  },
  nodeId: row(
    'node_id',
    name,
    'node-1',
    'Name of this member, unique in the cluster. Where `peers` and `link_address` are set, it is by default the member that the data directory holds, or else the node that `peers` has at this address. A single node also defaults to the member that it holds.',
  ),
  gatewayName: row(
    'gateway_name',
    name,
    'gateway-1',
    'Name of this gateway, unique in the cluster. In `kvstore node` it is by default named after the node, `gateway-2` for `node-2`, unless the node logs in to NATS with `nats_user`.',
  ),
  initialCluster: row(
    'initial_cluster',
    names,
    'node-1,node-2,node-3',
    'The members that found the cluster, comma-separated, the same on each; a node that is not listed asks them and its `peers`, and waits to be added. A founder keeps this list forever: with another one it asks the others before it takes part again. One node alone ignores it.',
  ),
  waitForInit: row(
    'wait_for_init',
    oneOf(['true', 'false']),
    'false',
    'With `true`, an empty data directory never founds a store by itself: the node joins the cluster that exists, or waits for `kvstore init`. A node that has data starts as always.',
  ),
  natsUrl: row(
    'nats_url',
    natsUrls,
    'nats://127.0.0.1:4222',
    'Addresses of the nats-servers, comma-separated; one node alone needs none, nor do nodes with `peers`.',
  ),
  join: optionalRow(
    'join',
    gatewayUrls,
    'Running nodes, or gateways of their cluster, through which this node joins, comma-separated. With `wait_for_init` it names every node, and is the same on each. Later starts need it only when the other nodes have moved: it is then asked for their addresses. Only `kvstore start` joins a cluster with it.',
  ),
  replaceMember: optionalRow(
    'replace_member',
    name,
    'A member that has lost its disk. In the start in which this node joins, it removes that member once it votes itself, unless the member answers. `auto`: the member that the others call at the address of this node. For `kvstore start` and `kvstore node`.',
  ),
  peers: optionalRow(
    'peers',
    peers,
    'Where each node accepts direct links, as `node-1=10.0.0.1:4300`, comma-separated, the same on each. With it the nodes of a cluster need no nats-server. For `kvstore node`; and for a member that `kvstore start` runs, where it replaces the stored addresses.',
  ),
  natsUser: optionalRow('nats_user', text('user'), 'User at the nats-server; unset: none.'),
  natsPassword: secretRow('nats_password', 'Password of nats_user.'),
  natsTlsCaFile: {
    ...optionalRow(
      'nats_tls_ca_file',
      path,
      'Certificates of the authorities that sign those of the nats-servers. With it, this process speaks TLS 1.3 with them. The files of `nats_tls` are reloaded when they change.',
    ),
    ...within('nats_tls', 'ca_file'),
  },
  natsTlsCertFile: {
    ...optionalRow(
      'nats_tls_cert_file',
      path,
      'The certificate that this process shows to the nats-servers.',
    ),
    ...within('nats_tls', 'cert_file'),
  },
  natsTlsKeyFile: {
    ...optionalRow('nats_tls_key_file', path, 'The private key of that certificate.'),
    ...within('nats_tls', 'key_file'),
  },
  host: row(
    'host',
    host,
    '127.0.0.1',
    'Address or name that all ports are bound to; `::` and `0.0.0.0` are all of this machine.',
  ),
  httpPort: row('http_port', port, '8080', 'Port of the REST API; 0 takes a free one.'),
  corsOrigins: optionalRow(
    'cors_origins',
    origins,
    'Origins whose pages may use the REST API from a browser, comma-separated; `*`: all, but not on administrative routes. Unset: none.',
  ),
  trustedProxies: optionalRow(
    'trusted_proxies',
    networks,
    'Addresses or CIDR ranges of the proxies whose `trusted_proxy_headers` a gateway believes, comma-separated. Unset: none.',
  ),
  trustedProxyHeaders: row(
    'trusted_proxy_headers',
    proxyHeaders,
    'x-forwarded-for',
    'What these proxies set: `x-forwarded-for` names the address of a client, and `x-forwarded-client-cert` logs it in by its SPIFFE ID. List only headers that they never pass on unchanged from a client.',
  ),
  authTokenFile: optionalRow(
    'auth_token_file',
    path,
    'File with the token that every request to the gateway has to send, at least 16 characters; with two, one a line, both are accepted. It is reloaded when it changes. Unset and without users, every process that reaches a port may do everything.',
  ),
  roles: optionalRow(
    'roles',
    documents,
    'Roles that the store begins with, as a list. Afterwards `kvstore role` changes them.',
  ),
  users: optionalRow(
    'users',
    documents,
    'Users that the store begins with, as a list. Afterwards `kvstore user` changes them.',
  ),
  jwtIssuer: {
    ...optionalRow(
      'jwt_issuer',
      text('issuer'),
      'Issuer (`iss`) of the tokens by which users with `auth_method: jwt` are known; unset: no JWT is accepted.',
    ),
    ...within('jwt', 'issuer'),
  },
  jwtAudience: {
    ...optionalRow(
      'jwt_audience',
      text('audience'),
      'Audience (`aud`) that these tokens must name.',
    ),
    ...within('jwt', 'audience'),
  },
  jwtAudienceClaim: {
    ...optionalRow(
      'jwt_audience_claim',
      oneOf(['aud', 'client_id']),
      'Claim that must equal the audience: `client_id` for access tokens without `aud`, such as those of Amazon Cognito. Unset: `aud`.',
    ),
    ...within('jwt', 'audience_claim'),
  },
  jwtKeys: {
    ...optionalRow(
      'jwt_keys',
      text('file|url'),
      'Public keys of the issuer (JWKS): a file, which is reloaded when it changes, or an https address.',
    ),
    ...within('jwt', 'keys'),
  },
  jwtUserClaim: {
    ...row('jwt_user_claim', text('claim'), 'sub', 'Claim of these tokens that has the username.'),
    ...within('jwt', 'user_claim'),
  },
  jwtGroupRoles: {
    ...optionalRow(
      'jwt_group_roles',
      documents,
      'Roles for people who are not users of the store, by the groups in their token: a list of `{group, roles}`. With it, every request needs credentials. Unset: only users log in.',
    ),
    ...within('jwt', 'group_roles'),
  },
  jwtGroupsClaim: {
    ...optionalRow(
      'jwt_groups_claim',
      text('claim'),
      'Claim that has these groups, such as `roles`, `cognito:groups` or `realm_access.roles`. Unset: `groups`.',
    ),
    ...within('jwt', 'groups_claim'),
  },
  jwtCaFile: {
    ...optionalRow(
      'jwt_ca_file',
      path,
      'CA certificate of the server that has the keys; unset: those that Node.js knows.',
    ),
    ...within('jwt', 'ca_file'),
  },
  ldapUrl: {
    ...optionalRow(
      'ldap_url',
      text('url'),
      'Directory that checks the passwords of users with `auth_method: ldap`, such as ldaps://ldap.example.org, or ldap://ldap.example.org with StartTLS.',
    ),
    ...within('ldap', 'url'),
  },
  ldapUserDn: {
    ...optionalRow(
      'ldap_user_dn',
      text('dn'),
      'Entry of a user there, such as `uid={username},ou=people,dc=example,dc=org`, or a logon name of Active Directory: `{username}@example.org`, `EXAMPLE\\{username}`.',
    ),
    ...within('ldap', 'user_dn'),
  },
  ldapGroupRoles: {
    ...optionalRow(
      'ldap_group_roles',
      documents,
      'Roles for people who are not users of the store, by their groups in the directory: a list of `{group, roles}`, each group as a DN. With it, every request needs credentials. Unset: only users log in.',
    ),
    ...within('ldap', 'group_roles'),
  },
  ldapUserBase: {
    ...optionalRow(
      'ldap_user_base',
      text('dn'),
      'Entry that all users are below, such as `dc=example,dc=org`. Needed for `ldap.group_roles` where `ldap.user_dn` is a logon name.',
    ),
    ...within('ldap', 'user_base'),
  },
  ldapStartTls: {
    ...optionalRow(
      'ldap_start_tls',
      oneOf(['true', 'false']),
      'Whether a connection to `ldap://` is encrypted with StartTLS; unset: yes, unless the directory is on this machine. `false` is refused for other machines.',
    ),
    ...within('ldap', 'start_tls'),
  },
  ldapCaFile: {
    ...optionalRow(
      'ldap_ca_file',
      path,
      'CA certificate of the directory; unset: those that Node.js knows.',
    ),
    ...within('ldap', 'ca_file'),
  },
  tlsEnabled: {
    ...optionalRow(
      'tls_enabled',
      oneOf(['true', 'false']),
      'Whether REST, gRPC and WebSockets are served only over TLS 1.3; unset: if another setting of `tls` is there.',
    ),
    ...within('tls', 'enabled'),
  },
  tlsCertFile: {
    ...optionalRow(
      'tls_cert_file',
      path,
      'The certificate of the gateway, with its intermediate certificates. It is reloaded when it changes.',
    ),
    ...within('tls', 'cert_file'),
  },
  tlsKeyFile: {
    ...optionalRow('tls_key_file', path, 'The private key of that certificate.'),
    ...within('tls', 'key_file'),
  },
  tlsCaFile: {
    ...optionalRow(
      'tls_ca_file',
      path,
      'Certificates of the authorities that sign the certificates of clients.',
    ),
    ...within('tls', 'ca_file'),
  },
  tlsClientAuth: {
    ...row(
      'tls_client_auth',
      oneOf(['no_client_cert', 'verify_client_cert_if_given', 'require_and_verify_client_cert']),
      'no_client_cert',
      'Whether clients need a certificate of ca_file.',
    ),
    ...within('tls', 'client_auth'),
  },
  tlsMinVersion: {
    ...row('tls_min_version', oneOf(['1.3']), '1.3', 'The minimum TLS version.'),
    ...within('tls', 'min_version'),
  },
  tlsCipherSuites: {
    ...row(
      'tls_cipher_suites',
      cipherSuites,
      CIPHER_SUITES.join(),
      'Cipher suites in the order of preference.',
    ),
    ...within('tls', 'cipher_suites'),
  },
  grpcPort: row('grpc_port', port, '9090', 'Port of the gRPC API; 0 takes a free one.'),
  etcdPort: optionalRow(
    'etcd_port',
    port,
    "Port of etcd's API v3, over gRPC and JSON. 0 takes a free one. Unset: it is not served.",
  ),
  etcdNamespace: optionalRow(
    'etcd_namespace',
    namespace,
    'The namespace that has the keys of the etcd port; unset: etcd.',
  ),
  etcdClientUrls: optionalRow(
    'etcd_client_urls',
    gatewayUrls,
    'The etcd ports of all gateways, as clients reach them: MemberList answers with these. Unset: the address that the client has used.',
  ),
  maxConnections: {
    ...optionalRow(
      'max_connections',
      integer('integer', 1, 1_000_000),
      'Connections that a gateway accepts on its REST port, and as many on its gRPC port; further ones are closed. At most 1,000,000. Unset: 20,000 and 10,000.',
    ),
    section: 'connection_pool',
  },
  maxIdleTime: {
    ...optionalRow(
      'max_idle_time',
      interval,
      'Time without a request after which a gateway closes a connection, from 1s to 1d. Unset: 75s for REST, 30m for gRPC.',
    ),
    section: 'connection_pool',
  },
  keepAliveTime: {
    ...row(
      'keep_alive_time',
      interval,
      '1m',
      'Time without a byte from a gRPC client after which the gateway sends it a ping, from 1s to 1d.',
    ),
    section: 'connection_pool',
  },
  keepAliveTimeout: {
    ...row(
      'keep_alive_timeout',
      interval,
      '20s',
      'Time that the client has to answer this ping before its connection is closed, from 1s to 1d.',
    ),
    section: 'connection_pool',
  },
  writeBatchSize: {
    ...row(
      'write_batch_size',
      integer('integer', 1, 512),
      '512',
      'Most writes that a gateway proposes as one batch, up to 512. Batches grow with the load up to this.',
    ),
    section: 'batching',
  },
  writeBatchBytes: {
    ...row(
      'write_batch_bytes',
      byteSize(KiB, 256 * KiB),
      '256KB',
      'Largest size of such a batch, from 1KB to 256KB; a larger write is a batch of its own.',
    ),
    section: 'batching',
  },
  readBatchSize: {
    ...row(
      'read_batch_size',
      integer('integer', 1, 512),
      '512',
      'Most gets that a gateway sends to a storage in one message, up to 512.',
    ),
    section: 'batching',
  },
  linkPort: optionalRow(
    'link_port',
    port,
    'Port at which a consensus process accepts direct links from the others, for the messages of Raft; 0 takes a free one. Unset: these go over NATS, too.',
  ),
  linkHost: optionalRow('link_host', host, 'Address that this port is bound to; unset: `host`.'),
  linkAddress: optionalRow(
    'link_address',
    host,
    'Address or name by which the other consensus processes reach that port; unset: the one that it is bound to, or the name of this machine if that is all addresses.',
  ),
  metricsPort: row('metrics_port', port, '2112', 'Port of /metrics; 0 takes a free one.'),
  logLevel: row(
    'log_level',
    oneOf(['fatal', 'error', 'warn', 'info', 'debug', 'trace']),
    'info',
    'Least severe level that is logged.',
  ),
  requestLog: row(
    'request_log',
    oneOf(['off', 'slow_and_failed', 'all']),
    'off',
    'Which requests a gateway logs, a line for each. A line never has a value.',
  ),
  requestLogSlow: row(
    'request_log_slow',
    duration,
    '100ms',
    'The duration from which the request log counts a request as slow.',
  ),
  auditEnabled: {
    ...optionalRow(
      'audit_enabled',
      oneOf(['true', 'false']),
      'Whether a gateway keeps an audit log; unset: if it has destinations.',
    ),
    ...within('audit', 'enabled'),
  },
  auditEvents: {
    ...row(
      'audit_events',
      auditEvents,
      'authentication_failure,authorization_failure,admin_operations',
      'Kinds of event that the audit log records. `data_access` adds every request about keys.',
    ),
    ...within('audit', 'events'),
  },
  auditDestinations: {
    ...optionalRow(
      'audit_destinations',
      documents,
      'Where audit records go: a list of `{type: file, path}`, `{type: syslog, address}` and `{type: webhook, url, headers}`.',
    ),
    ...within('audit', 'destinations'),
  },
  auditKey: {
    ...secretRow(
      'audit_key',
      'Key of the HMAC of audit records, which `kvstore audit verify` needs; unset: the cluster secret.',
    ),
    ...within('audit', 'key'),
  },
  auditAnchorInterval: {
    ...row(
      'audit_anchor_interval',
      interval,
      '1m',
      'How often the last audit record is noted in the store. Only the removal of later records can go unnoticed.',
    ),
    ...within('audit', 'anchor_interval'),
  },
  sinkDestinations: {
    ...optionalRow(
      'sink_destinations',
      documents,
      'Where sinks may deliver changes: a list of `{name, type, …}`. A sink picks one by its name.',
    ),
    ...within('sinks', 'destinations'),
  },
  follow: optionalRow(
    'follow',
    gatewayUrls,
    'Makes this store an edge: a read-only copy of some keys of the store with these gateways.',
  ),
  followNamespace: optionalRow(
    'follow_namespace',
    namespace,
    'The namespace that the edge copies; unset: default.',
  ),
  prefix: optionalRow(
    'prefix',
    keyPrefix,
    'The edge copies the keys that begin with it; unset: all of the namespace.',
  ),
  mirrorPeer: mirrorRow(
    'peer',
    gatewayUrls,
    'Gateways of the other region. Set it in both: `kvstore mirror follow` makes one the standby.',
  ),
  mirrorTokenFile: mirrorRow(
    'token_file',
    path,
    'File with the token for the other region, or for the source of an edge.',
  ),
  mirrorUser: mirrorRow('user', text('name'), 'A user of the other store, in place of a token.'),
  mirrorPasswordFile: mirrorRow('password_file', path, 'File with the password of that user.'),
  mirrorCaFile: mirrorRow(
    'ca_file',
    path,
    'The authorities of the certificates of the other store; unset: those of the system.',
  ),
  mirrorCertFile: mirrorRow('cert_file', path, 'A client certificate for the other store.'),
  mirrorKeyFile: mirrorRow('key_file', path, 'The private key of that certificate.'),
  failoverWitness: failoverRow(
    'witness',
    gatewayUrls,
    'Gateways of a third store. With it the standby takes over by itself. Set it on every gateway of both regions.',
  ),
  failoverLock: {
    ...failoverRow(
      'lock',
      name,
      'The key of the lock at the witness, in its namespace `default`. Each pair of regions needs its own.',
    ),
    default: 'failover',
  },
  failoverPromise: {
    ...failoverRow(
      'promise',
      interval,
      'How long a primary serves without a word from its standby or the witness, and how long it must be silent to be replaced.',
    ),
    default: '30s',
  },
  failoverWait: {
    ...failoverRow(
      'wait',
      interval,
      'How long the standby then waits before it serves: at least a quarter more than the promise.',
    ),
    default: '40s',
  },
  failoverTokenFile: failoverRow('token_file', path, 'File with the token for the witness.'),
  failoverCaFile: failoverRow(
    'ca_file',
    path,
    'The authorities of the certificates of the witness; unset: those of the system.',
  ),
  failoverCertFile: failoverRow('cert_file', path, 'A client certificate for the witness.'),
  failoverKeyFile: failoverRow('key_file', path, 'The private key of that certificate.'),
  tracingEndpoint: {
    ...optionalRow(
      'tracing_endpoint',
      receiverUrl,
      'Receiver of traces (OTLP), such as http://127.0.0.1:4318; unset: `OTEL_EXPORTER_OTLP_ENDPOINT`, or nothing is traced. Only gateways need it.',
    ),
    ...within('tracing', 'endpoint'),
  },
  tracingProtocol: {
    ...row(
      'tracing_protocol',
      oneOf(['http/protobuf', 'http/json', 'grpc']),
      'http/protobuf',
      'What that receiver speaks.',
    ),
    ...within('tracing', 'protocol'),
  },
  tracingSampleRate: {
    ...row(
      'tracing_sample_rate',
      share,
      '0.01',
      'Fraction of the requests without a `traceparent` that is traced. With one, the caller decides.',
    ),
    ...within('tracing', 'sample_rate'),
  },
  tracingParentBased: {
    ...row(
      'tracing_parent_based',
      oneOf(['true', 'false']),
      'true',
      'With false, the sample rate also applies to requests with a `traceparent`, whatever the caller decided.',
    ),
    ...within('tracing', 'parent_based'),
  },
  capacityRequests: {
    ...row(
      'capacity_requests',
      integer('integer', 1, 100_000_000),
      '10000',
      'Reads and writes that a node can serve in a second: what the thresholds of the request rate are parts of. It limits nothing.',
    ),
    ...within('capacity_planning', 'requests_per_second'),
  },
  capacityMetrics: {
    ...row(
      'capacity_metrics',
      capacityPlan,
      '[]',
      'Thresholds, horizon and assumed growth of `storage_growth` and `request_rate_growth`, as a list.',
    ),
    ...within('capacity_planning', 'metrics'),
  },
  logReserve: row(
    'log_reserve',
    byteSize(0, 1024 * GiB),
    '256MB',
    'Consensus log that is always kept; the rest is compacted once a majority of storages holds it durably.',
  ),
  logLagLimit: row(
    'log_lag_limit',
    byteSize(0, 1024 * GiB),
    '1GB',
    'Consensus log that is kept for a member, an archive or a backup service that lags; beyond it they restart from a snapshot.',
  ),
  logLimit: row(
    'log_limit',
    byteSize(64 * MiB, 1024 * GiB),
    '8GB',
    'Consensus log at which writes are refused, because a majority of storages does not let it be compacted.',
  ),
  eventLogSize: row(
    'event_log_size',
    byteSize(16 * MiB, 1024 * GiB),
    '512MB',
    'Committed log that is kept in JetStream, in two streams of half of it; the older one is deleted when the newer one is full. The nats-servers need a max_file_store of twice as much.',
  ),
  memoryLimit: optionalRow(
    'memory_limit',
    byteSize(64 * MiB, 1024 * GiB),
    'Memory that this process may use, by which memtables, caches and requests in flight are sized; unset: the limit of its container, else all memory of the machine.',
  ),
  tuning: row(
    'tuning',
    oneOf(['off', 'auto']),
    'off',
    'With `auto`, memtables and the block cache share their memory, which moves to where the load needs it. Sizes that are set stay.',
  ),
  memtableSize: badgerRow(
    'memtable_size',
    byteSize(MiB, 1024 * MiB),
    '64MB',
    'Size at which a memtable is sealed and flushed, less by itself where memory is short; of several members each seals at another part of it, 60 to 100 %.',
  ),
  numMemtables: badgerRow(
    'num_memtables',
    integer('integer', 1, 64),
    '5',
    'Sealed memtables that may wait for their flush before writes wait too; fewer by itself where memory is short.',
  ),
  blockCacheSize: badgerRow(
    'block_cache_size',
    byteSize(0, 64 * 1024 * MiB),
    '256MB',
    'Memory for decoded blocks of segments; less by itself where memory is short.',
  ),
  indexCacheSize: badgerRow(
    'index_cache_size',
    byteSize(0, 64 * 1024 * MiB),
    '128MB',
    'Memory for the block indexes and filters of segments; less by itself where memory is short.',
  ),
  numLevelZeroTables: badgerRow(
    'num_level_zero_tables',
    integer('integer', 1, 64),
    '5',
    'Segments that flushes have written before they are merged into the next level.',
  ),
  levelSizeMultiplier: badgerRow(
    'level_size_multiplier',
    integer('integer', 2, 100),
    '10',
    'How many times larger a level may be than the one above it.',
  ),
  numCompactors: badgerRow(
    'num_compactors',
    integer('integer', 1, 16),
    '4',
    'Threads that work on a large compaction at a time, each on its own range of keys: 1 to 16. Unless it is set, there is at most one for every two cores and every 2 GB of memory.',
  ),
  compression: badgerRow(
    'compression',
    oneOf(['none', 'snappy', 'zstd', 'lz4']),
    'zstd',
    'How the blocks of levels that are rarely rewritten are compressed; a change holds for segments that are written from then on.',
  ),
  valueThreshold: badgerRow(
    'value_threshold',
    byteSize(0, 1024 * MiB),
    '1024',
    'Size from which a value is stored in a value file, so that compactions do not copy it.',
  ),
  valueLogFileSize: badgerRow(
    'value_log_file_size',
    byteSize(MiB, 1024 * GiB),
    '1GB',
    'Size at which a merge begins another value file, at most `memtable_size`; a flush writes one.',
  ),
  syncWrites: badgerRow(
    'sync_writes',
    alwaysTrue(
      'an acknowledged write is never lost, so it is on disk before its answer; remove the option, or set it to true',
    ),
    'true',
    'Whether a write is on disk before it is acknowledged: always. `false` is refused.',
  ),
  encryptionKeyFile: encryptionRow(
    'encryption',
    'key_file',
    path,
    'Turns on encryption at rest with the master key in this file: 32 random bytes, raw, in hex or in base64. The same on every member. Without it the data cannot be read, so keep a copy elsewhere.',
  ),
  encryptionPrevious: encryptionRow(
    'encryption',
    'previous',
    masterKeys,
    'Earlier master keys, which only decrypt: files, `vault:KEY` or `kms:KEY`, comma-separated. Needed until `kvstore encryption status` shows no bytes under them.',
  ),
  encryptionRotation: {
    ...encryptionRow(
      'encryption',
      'rotation',
      period,
      'Age at which a process replaces its data key.',
    ),
    default: '1d',
  },
  encryptionVaultKey: encryptionRow(
    'encryption.vault',
    'key',
    text('key'),
    'Turns on encryption at rest with this key of Vault’s Transit engine: `NAME`, or `MOUNT/NAME` if the engine is not at `transit`.',
  ),
  encryptionVaultAddress: encryptionRow(
    'encryption.vault',
    'address',
    text('url'),
    'Address of Vault or OpenBao, such as https://vault.example.org:8200. `http` is for this machine only.',
  ),
  encryptionVaultTokenFile: encryptionRow(
    'encryption.vault',
    'token_file',
    path,
    'File with the token for Vault. It is read at each use, and the token is renewed.',
  ),
  encryptionVaultRoleId: encryptionRow(
    'encryption.vault',
    'role_id',
    text('id'),
    'Role id of the AppRole that logs in to Vault, in place of a token.',
  ),
  encryptionVaultSecretIdFile: encryptionRow(
    'encryption.vault',
    'secret_id_file',
    path,
    'File with the secret id of that AppRole. It is read at each login.',
  ),
  encryptionVaultApproleMount: encryptionRow(
    'encryption.vault',
    'approle_mount',
    text('path'),
    'Where the AppRole auth method is mounted in Vault; unset: `approle`.',
  ),
  encryptionVaultNamespace: encryptionRow(
    'encryption.vault',
    'namespace',
    text('name'),
    'Namespace in Vault; unset: the root.',
  ),
  encryptionVaultCaFile: encryptionRow(
    'encryption.vault',
    'ca_file',
    path,
    'CA certificate of Vault; unset: those that Node.js knows.',
  ),
  encryptionKmsKey: encryptionRow(
    'encryption.kms',
    'key',
    text('key'),
    'Turns on encryption at rest with this symmetric key of AWS KMS: its id, its ARN or `alias/NAME`.',
  ),
  encryptionKmsRegion: encryptionRow(
    'encryption.kms',
    'region',
    text('region'),
    'Region of a key that is not named by its ARN; unset: AWS_REGION.',
  ),
  encryptionKmsEndpoint: encryptionRow(
    'encryption.kms',
    'endpoint',
    text('url'),
    'Address of KMS; unset: AWS_ENDPOINT_URL_KMS or AWS_ENDPOINT_URL, else Amazon’s.',
  ),
  backupName: {
    ...row('backup_name', name, 'backup-1', 'Name of the backup service; a cluster has one.'),
    ...within('backup', 'name'),
  },
  backupNode: {
    ...optionalRow(
      'backup_node',
      name,
      'For nodes with `peers` that share their configuration: the one that runs the backup service while it is a member. Unset: any node that has a backup destination, while the others stand by.',
    ),
    ...within('backup', 'node'),
  },
  backupSchedule: {
    ...row(
      'backup_schedule',
      text('cron'),
      '0 2 * * *',
      'When backups are made: minute, hour, day, month and weekday. The first one is made at once.',
    ),
    ...within('backup', 'schedule'),
  },
  backupTimeZone: {
    ...row(
      'backup_time_zone',
      text('zone'),
      'UTC',
      'Time zone of the schedule, and of the days of the retention, such as Europe/Berlin.',
    ),
    ...within('backup', 'time_zone'),
  },
  backupDaily: retentionRow('daily', '7', 'days'),
  backupWeekly: retentionRow('weekly', '4', 'weeks'),
  backupMonthly: retentionRow('monthly', '12', 'months'),
  backupType: {
    ...optionalRow(
      'backup_type',
      oneOf(['folder', 's3']),
      'Where backups are kept; unset: a folder if one is named, S3 if a bucket is, else there are no backups.',
    ),
    ...within('backup.storage', 'type'),
  },
  backupFolder: {
    ...optionalRow(
      'backup_folder',
      path,
      'An existing folder for backups, best on another disk or machine than the data.',
    ),
    ...within('backup.storage', 'folder'),
  },
  backupBucket: {
    ...optionalRow('backup_bucket', text('name'), 'An existing bucket for backups in S3.'),
    ...within('backup.storage', 'bucket'),
  },
  backupPrefix: {
    ...optionalRow(
      'backup_prefix',
      text('path'),
      'Where in the bucket, such as backups/production; unset: at its root.',
    ),
    ...within('backup.storage', 'prefix'),
  },
  backupEndpoint: {
    ...optionalRow(
      'backup_endpoint',
      text('url'),
      'Address of an S3 server that is not Amazon’s; unset: AWS_ENDPOINT_URL_S3, else Amazon.',
    ),
    ...within('backup.storage', 'endpoint'),
  },
  backupRegion: {
    ...optionalRow(
      'backup_region',
      text('region'),
      'Region of the bucket; unset: AWS_REGION, or that of the AWS profile.',
    ),
    ...within('backup.storage', 'region'),
  },
  backupEncryption: {
    ...optionalRow(
      'backup_encryption',
      oneOf(['none', 'AES256']),
      'Whether backups are encrypted before they leave this process; unset: if there is a key.',
    ),
    ...within('backup.storage', 'encryption'),
  },
  backupKey: {
    ...secretRow(
      'backup_key',
      'Key of the backups: 32 random bytes in base64, as `openssl rand -base64 32` makes them. Without it they cannot be restored, so keep it elsewhere, too.',
    ),
    ...within('backup.storage', 'key'),
  },
  backupKeyAlso: {
    ...secretRow(
      'backup_key_also',
      'An earlier key, for backups that were made with it; an empty file: none.',
    ),
    type: secretOrNone,
    ...within('backup.storage', 'key_also'),
  },
  backupCompression: {
    ...row('backup_compression', oneOf(['zstd']), 'zstd', 'How backups are compressed.'),
    ...within('backup.storage', 'compression'),
  },
  backupCopyFolder: copyRow(
    'folder',
    path,
    'An existing folder to which backups and the archived log are copied.',
  ),
  backupCopyBucket: copyRow(
    'bucket',
    text('name'),
    'An existing bucket to which backups and the archived log are copied.',
  ),
  backupCopyPrefix: copyRow('prefix', text('path'), 'Where in that bucket; unset: at its root.'),
  backupCopyEndpoint: copyRow(
    'endpoint',
    text('url'),
    'Address of its S3 server; unset: AWS_ENDPOINT_URL_S3, else Amazon.',
  ),
  backupCopyRegion: copyRow(
    'region',
    text('region'),
    'Its region; unset: AWS_REGION, or that of the AWS profile.',
  ),
  backupCopyAccessKeyId: copyRow(
    'access_key_id',
    text('id'),
    'Access key for that bucket; unset: the credentials of the environment.',
  ),
  backupCopySecretAccessKey: {
    ...secretRow('backup_copy_secret_access_key', 'The secret of that access key.'),
    ...within('backup.copy_to', 'secret_access_key'),
    // Its length is the choice of the server.
    type: text('secret'),
  },
  backupCopyDaily: copyRetentionRow('daily'),
  backupCopyWeekly: copyRetentionRow('weekly'),
  backupCopyMonthly: copyRetentionRow('monthly'),
  backupVerify: {
    ...row(
      'backup_verify',
      oneOf(['true', 'false']),
      'true',
      'Whether each backup is restored into a folder below data_dir and compared with the cluster.',
    ),
    ...within('backup.verification', 'enabled'),
  },
  backupSampleRate: {
    ...row(
      'backup_sample_rate',
      share,
      '0.1',
      'Fraction of the keys that a verification compares with the cluster.',
    ),
    ...within('backup.verification', 'sample_rate'),
  },
} as const;

type Table = typeof configTable;
export type ConfigField = keyof Table;

type ValueOf<Row> = Row extends OptionRow<infer T> ? T : never;

/** The validated configuration. Options without a default are undefined when unset. */
export type Config = {
  readonly [Field in Exclude<ConfigField, OptionalField>]: ValueOf<Table[Field]>;
} & { readonly [Field in OptionalField]: ValueOf<Table[Field]> | undefined };
type OptionalField =
  | 'clusterSecret'
  | 'clusterSecretAlso'
  | 'join'
  | 'replaceMember'
  | 'peers'
  | 'natsUser'
  | 'natsPassword'
  | 'natsTlsCaFile'
  | 'natsTlsCertFile'
  | 'natsTlsKeyFile'
  | 'maxConnections'
  | 'maxIdleTime'
  | 'linkPort'
  | 'linkHost'
  | 'linkAddress'
  | 'corsOrigins'
  | 'trustedProxies'
  | 'authTokenFile'
  | 'roles'
  | 'users'
  | 'jwtIssuer'
  | 'jwtAudience'
  | 'jwtAudienceClaim'
  | 'jwtKeys'
  | 'jwtGroupRoles'
  | 'jwtGroupsClaim'
  | 'jwtCaFile'
  | 'ldapUrl'
  | 'ldapUserDn'
  | 'ldapGroupRoles'
  | 'ldapUserBase'
  | 'ldapStartTls'
  | 'ldapCaFile'
  | 'tlsEnabled'
  | 'tlsCertFile'
  | 'tlsKeyFile'
  | 'tlsCaFile'
  | 'auditEnabled'
  | 'auditDestinations'
  | 'auditKey'
  | 'sinkDestinations'
  | 'follow'
  | 'followNamespace'
  | 'prefix'
  | `mirror${'Peer' | 'User' | `${'Token' | 'Password' | 'Ca' | 'Cert' | 'Key'}File`}`
  | `failover${'Witness' | `${'Token' | 'Ca' | 'Cert' | 'Key'}File`}`
  | 'tracingEndpoint'
  | 'memoryLimit'
  | 'encryptionKeyFile'
  | 'encryptionPrevious'
  | 'encryptionVaultKey'
  | 'encryptionVaultAddress'
  | 'encryptionVaultTokenFile'
  | 'encryptionVaultRoleId'
  | 'encryptionVaultApproleMount'
  | 'encryptionVaultSecretIdFile'
  | 'encryptionVaultNamespace'
  | 'encryptionVaultCaFile'
  | 'encryptionKmsKey'
  | 'encryptionKmsRegion'
  | 'encryptionKmsEndpoint'
  | 'backupNode'
  | 'backupType'
  | 'backupFolder'
  | 'backupBucket'
  | 'backupPrefix'
  | 'backupEndpoint'
  | 'backupRegion'
  | 'backupCopyFolder'
  | 'backupCopyBucket'
  | 'backupCopyPrefix'
  | 'backupCopyEndpoint'
  | 'backupCopyRegion'
  | 'backupCopyAccessKeyId'
  | 'backupCopySecretAccessKey'
  | 'backupCopyDaily'
  | 'backupCopyWeekly'
  | 'backupCopyMonthly'
  | 'backupEncryption'
  | 'backupKey'
  | 'backupKeyAlso';

/** `KVSTORE_` variables that no option has, and that something else reads. */
export const variablesKnownElsewhere = [
  'KVSTORE_CONFIG',
  'KVSTORE_NATS_BIN',
  // Of the client commands of `kvstore`.
  'KVSTORE_ENDPOINTS',
  'KVSTORE_NAMESPACE',
  'KVSTORE_TOKEN_FILE',
  'KVSTORE_USER',
  'KVSTORE_PASSWORD',
  'KVSTORE_PASSWORD_FILE',
  'KVSTORE_CA_FILE',
  'KVSTORE_CERT_FILE',
  'KVSTORE_KEY_FILE',
  // Of the programs that these start.
  'KVSTORE_KEY',
  'KVSTORE_TYPE',
  'KVSTORE_REVISION',
  'KVSTORE_VALUE',
  'KVSTORE_LOCK',
] as const;

/** What an option is called in each place, and what it means: for `--help` and the reference. */
export interface OptionDescription {
  readonly key: string;
  readonly yamlPath: string;
  readonly variable: string;
  /** Of a secret: the flag and the key that name a file. */
  readonly flag: string;
  readonly type: string;
  readonly default: string | undefined;
  readonly doc: string;
}

export function describeConfig(): readonly OptionDescription[] {
  return Object.values(configTable).map((option) => ({
    key: option.key,
    yamlPath: yamlPath(option),
    variable: variableOf(option),
    flag: flagOf(option),
    type: option.type.label,
    default: option.default,
    doc: option.doc,
  }));
}

type AnyRow = Pick<OptionRow<unknown>, 'key' | 'section' | 'nameInSection' | 'secret'>;

export function yamlPath(option: AnyRow): string {
  const name = option.nameInSection ?? option.key;
  const key = option.secret ? `${name}_file` : name;
  return option.section === undefined ? key : `${option.section}.${key}`;
}

export function variableOf(option: AnyRow): string {
  return `KVSTORE_${option.key.toUpperCase()}`;
}

export function flagOf(option: AnyRow): string {
  const key = option.secret ? `${option.key}_file` : option.key;
  return `--${key.replaceAll('_', '-')}`;
}

function row<T>(key: string, type: OptionType<T>, defaultText: string, doc: string): OptionRow<T> {
  return { key, section: undefined, type, default: defaultText, secret: false, doc };
}

function optionalRow<T>(key: string, type: OptionType<T>, doc: string): OptionRow<T> {
  return { key, section: undefined, type, default: undefined, secret: false, doc };
}

function badgerRow<T>(
  key: string,
  type: OptionType<T>,
  defaultText: string,
  doc: string,
): OptionRow<T> {
  return { ...row(key, type, defaultText, doc), section: 'badger_config' };
}

function within(section: string, nameInSection: string) {
  return { section, nameInSection };
}

function encryptionRow<T>(
  section: string,
  name: string,
  type: OptionType<T>,
  doc: string,
): OptionRow<T> {
  const key = `${section.replace('.', '_')}_${name}`;
  return { ...optionalRow(key, type, doc), ...within(section, name) };
}

function retentionRow(period: 'daily' | 'weekly' | 'monthly', count: string, of: string) {
  return {
    ...row(
      `backup_${period}`,
      integer('integer', 0, 10_000),
      count,
      `The last backup is kept of so many ${of} that have one. The newest backup always stays.`,
    ),
    ...within('backup.retention', period),
  };
}

function mirrorRow<T>(name: string, type: OptionType<T>, doc: string): OptionRow<T> {
  return { ...optionalRow(`mirror_${name}`, type, doc), ...within('mirror', name) };
}

function failoverRow<T>(name: string, type: OptionType<T>, doc: string): OptionRow<T> {
  return { ...optionalRow(`failover_${name}`, type, doc), ...within('failover', name) };
}

function copyRow<T>(name: string, type: OptionType<T>, doc: string): OptionRow<T> {
  return { ...optionalRow(`backup_copy_${name}`, type, doc), ...within('backup.copy_to', name) };
}

function copyRetentionRow(period: 'daily' | 'weekly' | 'monthly') {
  const doc = `Like backup_${period}, for the copy; unset: the same.`;
  return {
    ...copyRow(period, integer('integer', 0, 10_000), doc),
    ...within('backup.copy_to.retention', period),
  };
}

function secretRow(key: string, doc: string): OptionRow<string> {
  return { key, section: undefined, type: secret, default: undefined, secret: true, doc };
}
