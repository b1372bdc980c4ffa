/** The banner that the command prints when the cluster is ready. */
import { certifiedOrigin } from '@kvstore/outbound';
import { certificateOption, plural, shellWord, tokenOption } from '@kvstore/std';
import type { ClusterOptions } from './arguments.ts';
import { App, type GatewayEntry } from '../files/cluster-file.ts';
import { clusterCommand } from './cluster-command.ts';
import type { ClusterPlan } from '../cluster/topology.ts';

const NO_BACKUPS = '  backups    none: set KVSTORE_BACKUP_FOLDER or KVSTORE_BACKUP_BUCKET';

export function banner(
  plan: ClusterPlan,
  { cluster, layout, hasBackupDestination }: ClusterOptions,
  seconds: number,
): string {
  const { processes, gateways, nats, dataDir } = plan;
  const [firstGateway] = gateways;
  // The console link and the curl example use the first gateway, under a host name that its
  // certificate covers.
  const { origin, curlOption } = certifiedOrigin(firstGateway?.http ?? '', firstGateway?.cert_file);
  const nodeCount = processes.filter(({ app }) => app === App.consensus || app === App.node).length;
  const metricsOf = new Map(processes.map(({ name, metrics }) => [name, metrics]));
  const count = `${plural(nodeCount, 'node')}, ${plural(gateways.length, 'gateway')}`;
  const curlOptions =
    curlOption +
    certificateOption(firstGateway?.ca_file ?? firstGateway?.cert_file) +
    clientOption(firstGateway?.client) +
    tokenOption(firstGateway?.auth_token_file);
  const addGatewayHint = layout === 'services' ? 'add gateway, ' : '';
  return [
    `kvstore cluster ${cluster} is ready after ${seconds.toFixed(1)} s: ${count}, ` +
      `${nats.length === 0 ? '' : `${plural(nats.length, 'nats-server')}, `}data in ${dataDir}`,
    // A gateway that is part of a node's process is listed under the node's name.
    ...gateways.map(
      ({ name, node = name, http, grpc, etcd }) =>
        `  ${node}  REST ${http}  gRPC ${grpc}${etcd ? `  etcd ${etcd}` : ''}  metrics ${metricsOf.get(node) ?? '-'}`,
    ),
    ...nats.map(({ name, url }) => `  ${name}     ${url}`),
    `  console    ${origin}/`,
    `  try        curl -X PUT --data-binary "hello" -H "content-type: text/plain" ${curlOptions}${shellWord(`${origin}/api/v1/keys/greeting`)}`,
    ...(hasBackupDestination ? [] : [NO_BACKUPS]),
    `  processes  ${clusterCommand(dataDir, 'status')} (also: start NAME, stop NAME, members, add, remove NODE, ${addGatewayHint}replace NODE, transfer NODE, priority NODE N)`,
    '  stop       Ctrl-C',
    '',
  ].join('\n');
}

/** The curl options for gateways that require a client certificate. */
function clientOption(client: GatewayEntry['client']): string {
  if (client === undefined) return '';
  return `--cert ${shellWord(client.cert_file)} --key ${shellWord(client.key_file)} `;
}
