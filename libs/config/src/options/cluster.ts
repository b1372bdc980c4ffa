/** The options of members, their links and NATS. */
import {
  gatewayUrls,
  host,
  name,
  names,
  natsUrls,
  oneOf,
  optionalRow,
  path,
  peers,
  port,
  row,
  secretOrNone,
  secretRow,
  text,
  within,
} from '@kvstore/options';

export const clusterOptions = {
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
    'HTTP addresses of the cluster to join, comma-separated: of its nodes or gateways. With `wait_for_init`, give every node the same list of all nodes. After the node has joined, it needs them only to find nodes that have moved. Only `kvstore start` joins a cluster with it.',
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
} as const;
