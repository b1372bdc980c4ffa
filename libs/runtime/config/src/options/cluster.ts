/** The options of members, their links and NATS. */
import {
  gatewayUrls,
  host,
  name,
  names,
  natsUrls,
  oneOf,
  optionalRow,
  optionType,
  path,
  peers,
  port,
  row,
  secretOrNone,
  secretRow,
  text,
  inSection,
} from '@kvstore/options';
import { FEATURE_LEVEL, LEVEL_FLOOR } from '@kvstore/state-machine';

const levelLimit = optionType(
  'level',
  `${LEVEL_FLOOR} to ${FEATURE_LEVEL}: a store of an older release cannot be held, so unset the option, and make a backup for the way back`,
  (text) =>
    /^\d+$/.test(text) && +text >= LEVEL_FLOOR && +text <= FEATURE_LEVEL ? +text : undefined,
);

export const clusterOptions = {
  cluster: row(
    'cluster',
    name,
    'dev',
    'Name of the cluster; a data directory belongs to one cluster forever.',
  ),
  clusterSecret: secretRow(
    'cluster_secret',
    'Secret that authenticates messages between the processes of a cluster; generated into the data directory when unset.',
  ),
  clusterSecretAlso: {
    ...secretRow(
      'cluster_secret_also',
      'A second secret that is accepted from the other processes while cluster_secret is rotated. An empty file means no second secret.',
    ),
    type: secretOrNone,
  },
  nodeId: row(
    'node_id',
    name,
    'node-1',
    'Name of this member, unique in the cluster. If `peers` and `link_address` are set, the default is the name stored in the data directory, or else the name that `peers` lists for this address. A single node also defaults to its stored name.',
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
    'Founding members of the cluster, comma-separated and identical on every node. A node that is not listed contacts them and its `peers`, and waits to be added. A founder keeps this list forever: if started with a different list, it checks with the other members before it rejoins. A single node ignores this option.',
  ),
  waitForInit: row(
    'wait_for_init',
    oneOf(['true', 'false']),
    'false',
    'With `true`, an empty data directory never founds a store by itself: the node joins the cluster that exists, or waits for `kvstore init`. A node that has data starts normally.',
  ),
  featureLevelLimit: optionalRow(
    'feature_level_limit',
    levelLimit,
    'Holds the feature level at this value, so that you can return to the previous release after an upgrade: 34 for 0.7.0. A store of an older release cannot be held. Set it on every node, gateway and backup service. Unset: the level rises once all processes are upgraded.',
  ),
  natsUrl: row(
    'nats_url',
    natsUrls,
    'nats://127.0.0.1:4222',
    'Addresses of the nats-servers, comma-separated. Not needed for a single node, or for nodes with `peers`.',
  ),
  join: optionalRow(
    'join',
    gatewayUrls,
    'HTTP addresses of nodes or gateways of the cluster to join, comma-separated. With `wait_for_init`, give every node the same list of all nodes. After the node has joined, it needs them only to find nodes that have moved. Only `kvstore start` uses this option to join a cluster.',
  ),
  replaceMember: optionalRow(
    'replace_member',
    name,
    'Name of a member that has lost its disk and that this node replaces. Once this node has joined and become a voter, it removes that member, unless the member responds. Applies only when the node first joins. `auto` selects the member registered at the address of this node. For `kvstore start` and `kvstore node`.',
  ),
  peers: optionalRow(
    'peers',
    peers,
    'Address of each node for direct links, such as `node-1=10.0.0.1:4300`, comma-separated and identical on every node. With this option, the cluster needs no nats-server. Used by `kvstore node`; for a member run by `kvstore start`, it replaces the stored addresses.',
  ),
  natsUser: optionalRow('nats_user', text('user'), 'Username for the nats-server; unset: none.'),
  natsPassword: secretRow('nats_password', 'Password of nats_user.'),
  natsTlsCaFile: {
    ...optionalRow(
      'nats_tls_ca_file',
      path,
      'CA certificates for verifying the nats-servers. If set, this process connects to them over TLS 1.3. The files of `nats_tls` are reloaded when they change.',
    ),
    ...inSection('nats_tls', 'ca_file'),
  },
  natsTlsCertFile: {
    ...optionalRow(
      'nats_tls_cert_file',
      path,
      'Client certificate that this process presents to the nats-servers.',
    ),
    ...inSection('nats_tls', 'cert_file'),
  },
  natsTlsKeyFile: {
    ...optionalRow('nats_tls_key_file', path, 'Private key of the NATS client certificate.'),
    ...inSection('nats_tls', 'key_file'),
  },
  linkPort: optionalRow(
    'link_port',
    port,
    'Port at which a consensus process accepts direct links from the others, for Raft messages; 0 picks a free port. Unset: Raft messages go over NATS.',
  ),
  linkHost: optionalRow('link_host', host, 'Bind address of `link_port`; unset: `host`.'),
  linkAddress: optionalRow(
    'link_address',
    host,
    'Address or name by which the other consensus processes reach `link_port`; unset: the bind address, or the host name of this machine if the port is bound to all interfaces.',
  ),
} as const;
