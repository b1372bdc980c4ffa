/** What `--help` prints. */
import { programLine } from '@kvstore/std';
import { defaultLayout, type Environment } from './arguments.ts';

const COMMANDS = [
  ['[FLAGS]', 'a cluster in the foreground; Ctrl-C stops it'],
  ['start|stop NAME', 'one process of the running cluster'],
  ['status', 'its processes'],
  ['wait [NAME…]', 'until the cluster is ready, or these nodes and processes'],
  ['members', 'its members, as its leader knows them'],
  ['adopt', 'the data of one node alone becomes that of a cluster'],
  ['add [NODE]', 'a new member; returns when it votes'],
  ['remove NODE', 'a member leaves for good; its data is kept aside'],
  ['add gateway', 'one more gateway; returns when it is ready'],
  ['remove gateway-2', 'a gateway ends, and clients are sent elsewhere first'],
  ['replace NODE', 'a new member for one that is lost'],
  ['transfer NODE', 'that member leads'],
  ['priority NODE N', 'the member with the highest one leads, once it has kept up for 30 s'],
  ['upgrade', 'its processes are replaced by those of this version, one after another'],
] as const;

export function helpOf(env: Environment): string {
  const lines = COMMANDS.map(([words, does]) => [programLine(env, 'cluster', words), does]);
  const width = Math.max(...lines.map(([line = '']) => line.length)) + 3;
  return `${lines.map(([line = '', does]) => line.padEnd(width) + does).join('\n')}

  --layout L        services: gateways, consensus and storages are processes of their own; nodes: one process
                    for each node, which answers one client sooner. The data is the same (${defaultLayout(env)})
  --nodes N         members: 1, 3, 5 or 7 (3)
  --gateways N      gateways, 1 to 16 (1); of --layout nodes, every node has one
  --nats N          nats-servers, up to 5; nodes need none (services: 1, nodes: 0)
  --no-restart      a process that ends stays dead
  --tls             TLS on all ports but those of metrics, and between the processes; later starts keep it
  --encryption-key-file F
                    KVSTORE_ENCRYPTION_KEY_FILE, the master key of encryption at rest; every start needs it
  --data-dir D      KVSTORE_DATA_DIR, where everything is kept (./data)
  --cluster NAME    KVSTORE_CLUSTER, the name of the cluster (dev)
  --http-port P     KVSTORE_HTTP_PORT, of the first gateway; the next one has P + 1 (8080)
  --grpc-port P     KVSTORE_GRPC_PORT, likewise (9090)
  --etcd-port P     KVSTORE_ETCD_PORT, likewise: serves etcd's API (off)
  --metrics-port P  KVSTORE_METRICS_PORT, likewise; consensus and storage follow (2112)
  --nats-port P     of the first nats-server (4222)

  --timeout S       of wait, and of each step of upgrade, in seconds (120)

A port of 0 gives every process a free one; cluster.json in the data directory has them all.
The other options of ${programLine(env, 'start')} go to every process as variables, e.g. KVSTORE_CORS_ORIGINS.
`;
}
