/** The output of `--help`. */
import { programLine, textTable } from '@kvstore/std';
import { defaultLayout, type Environment } from './arguments.ts';

const COMMANDS = [
  ['[FLAGS]', 'runs a cluster in the foreground; Ctrl-C stops it'],
  ['start|stop NAME', 'starts or stops one process of the running cluster'],
  ['status', 'lists the processes'],
  ['wait [NAME…]', 'waits until the cluster, or the named nodes and processes, are ready'],
  ['members', 'lists the members, as the leader sees them'],
  ['adopt', 'turns the data of a standalone node into a cluster'],
  ['add [NODE]', 'adds a member; returns when it votes'],
  ['remove NODE', 'removes a member permanently; its data is moved aside'],
  ['add gateway', 'adds a gateway; returns when it is ready'],
  ['remove gateway-2', 'removes a gateway, after sending its clients elsewhere'],
  ['replace NODE', 'replaces a lost member with a new one'],
  ['transfer NODE', 'makes that member the leader'],
  [
    'priority NODE N',
    'sets a priority; the member with the highest becomes leader after staying caught up for 30 s',
  ],
  ['upgrade', 'restarts the processes with this version, one at a time'],
] as const;

export function helpOf(env: Environment): string {
  const rows = COMMANDS.map(([words, description]) => [
    programLine(env, 'cluster', words),
    description,
  ]);
  return `${textTable(rows)}
  --layout L        services: gateway, consensus and storage run as separate processes; nodes: one process
                    per node, with lower latency for a single client. Both use the same data (${defaultLayout(env)})
  --nodes N         number of members: 1, 3, 5 or 7 (3)
  --gateways N      number of gateways, 1 to 16 (1); with --layout nodes, every node has one
  --nats N          number of NATS servers, up to 5; optional with --layout nodes (services: 1, nodes: 0)
  --no-restart      does not restart a process that exits
  --tls             enables TLS between processes and on all ports except metrics; stays on for later starts
  --encryption-key-file F
                    KVSTORE_ENCRYPTION_KEY_FILE, master key for encryption at rest; required at every start
  --data-dir D      KVSTORE_DATA_DIR, directory for all of the cluster's files (./data)
  --cluster NAME    KVSTORE_CLUSTER, the name of the cluster (dev)
  --http-port P     KVSTORE_HTTP_PORT, REST port of the first gateway; the next uses P + 1 (8080)
  --grpc-port P     KVSTORE_GRPC_PORT, gRPC port of the first gateway (9090)
  --etcd-port P     KVSTORE_ETCD_PORT, etcd API port of the first gateway (off)
  --metrics-port P  KVSTORE_METRICS_PORT, metrics port of the first gateway; consensus and storage follow (2112)
  --nats-port P     port of the first nats-server (4222)

  --timeout S       time limit for wait, and for each step of upgrade, in seconds (120)

Port 0 assigns a free port to each process; cluster.json in the data directory lists the assigned ports.
Set other ${programLine(env, 'start')} options for all processes as environment variables, e.g. KVSTORE_CORS_ORIGINS.
`;
}
