/**
 * The processes of a cluster as data: what each is called, where it listens, which environment and
 * arguments it gets. There are two layouts:
 *   - `services`: the member node-i consists of the processes consensus-i and storage-i. Gateways
 *     are separate processes.
 *   - `nodes`: node-i is one process, which also hosts gateway-i. Its ports are those of that
 *     gateway, so `ports.gateways` lists the nodes, and `ports.consensus` and `ports.storage` are
 *     empty.
 *
 * TLS has two sources. `options.tls` holds the user's settings for the public ports. `clusterTls`
 * generates certificates for the traffic between processes, and for the public ports where the user
 * has set none.
 */
import {
  type BusIdentity,
  natsConfig,
  type NatsClusterConfig,
  natsUserName,
  quote,
} from '@kvstore/contract';
import { join } from 'node:path';
import { OWN_LOG_VARIABLE } from '@kvstore/lifecycle';
import { hostPort, httpOrigin, programLine, reachableHost } from '@kvstore/std';
import { availableCores } from '@kvstore/system';
import type { ClusterOptions, Environment } from '../cli/arguments.ts';
import type { ClusterDirectory } from '../files/cluster-directory.ts';
import { App, type GatewayEntry } from '../files/cluster-file.ts';
import { ClusterTls } from '../files/cluster-tls.ts';
import { gatewayName } from '../files/gateway-list.ts';
import { type MemberList, nodeName } from '../files/member-list.ts';
import type { GatewayPorts, PortPlan } from './port-plan.ts';
import { PER_PROCESS } from '../cli/process-variables.ts';

export interface ProcessPlan {
  readonly name: string;
  readonly app: App;
  readonly node: string | null;
  readonly environment: Readonly<Record<string, string>>;
  /** Appended to the arguments of the process's program. */
  readonly arguments: readonly string[];
  /** The URL of the metrics page. */
  readonly metrics: string | null;
  readonly log: string;
}

export interface ClusterPlan {
  readonly dataDir: string;
  readonly cluster: string;
  readonly processes: readonly ProcessPlan[];
  readonly gateways: readonly GatewayEntry[];
  readonly nats: readonly { readonly name: string; readonly url: string }[];
}

const GROUP = 'g0';
const BACKUP_NAME = 'backup-1';
const ROUTE_PASSWORD_NAME = 'routes';
const LOOPBACK = '127.0.0.1';

export interface TopologyInput {
  readonly options: ClusterOptions;
  /** The members, in the same order as their ports in `ports`. */
  readonly members: MemberList;
  readonly ports: PortPlan;
  readonly directory: ClusterDirectory;
  /** The JetStream file store limit of each nats-server. */
  readonly fileStoreBytes: number;
  /** The supervisor's own environment. */
  readonly environment: Environment;
}

interface PlanContext extends TopologyInput {
  /** Generates the cluster's own certificates. Undefined if the processes do not use TLS with each other. */
  readonly clusterTls: ClusterTls | undefined;
}

/**
 * Plans all processes of the cluster. As side effects, generates any missing secrets and
 * certificates, and writes the configurations of the nats-servers.
 */
export function planCluster(topology: TopologyInput): ClusterPlan {
  const { options, ports } = topology;
  const isNodesLayout = options.layout === 'nodes';
  const context = {
    ...topology,
    clusterTls: options.hasClusterTls ? new ClusterTls(options) : undefined,
  };
  // Create the client certificate for the user, even if no process needs it.
  context.clusterTls?.clientCertificate();
  if (ports.nats.length > 0) writeNatsConfigs(context);
  const host = reachableHost(options.host);
  return {
    dataDir: options.dataDir,
    cluster: options.cluster,
    processes: [
      ...ports.nats.map((_, i) => natsPlan(`nats-${i + 1}`, context)),
      ...memberPlans(App.consensus, ports.consensus, context),
      ...memberPlans(App.storage, ports.storage, context),
      ...ports.gateways.map((gateway) =>
        isNodesLayout ? nodePlan(gateway, context) : gatewayPlan(gateway, context),
      ),
      ...(ports.backup === undefined ? [] : [backupPlan(ports.backup, context)]),
    ],
    gateways: ports.gateways.map((gateway) => ({
      name: gatewayName(gateway.number),
      ...(isNodesLayout && { node: nodeName(gateway.number) }),
      http: publicUrl(gateway.http, options),
      grpc: hostPort(host, gateway.grpc),
      ...(gateway.etcd !== undefined && { etcd: publicUrl(gateway.etcd, options) }),
      ...(options.authTokenFile !== undefined && { auth_token_file: options.authTokenFile }),
      ...certificatesOf(gatewayName(gateway.number), context),
    })),
    nats: ports.nats.map(({ client }, i) => ({ name: `nats-${i + 1}`, url: natsUrl(client) })),
  };
}

function publicUrl(port: number, { host, tls, hasClusterTls }: ClusterOptions): string {
  return httpOrigin(reachableHost(host), port, tls !== undefined || hasClusterTls);
}

function certificatesOf(name: string, { options, clusterTls }: PlanContext): Partial<GatewayEntry> {
  const userSettings = options.tls;
  // Prefer the user's certificate to a generated one. With `isGateway`, the generated certificate
  // names the gateway's public hosts.
  const certFile =
    userSettings?.certFile ?? clusterTls?.serviceCertificate(name, /* isGateway */ true).certFile;
  if (certFile === undefined) return {};
  const client =
    userSettings?.client ??
    (userSettings?.needsClientCertificate === true ? clusterTls?.clientCertificate() : undefined);
  return {
    cert_file: certFile,
    ...(clusterTls && userSettings?.certFile === undefined && { ca_file: clusterTls.caFile }),
    ...(client && { client: { cert_file: client.certFile, key_file: client.keyFile } }),
  };
}

function natsPlan(name: string, { options, directory, environment }: PlanContext): ProcessPlan {
  return {
    name,
    app: App.nats,
    node: null,
    environment: {
      ...inheritedVariables(environment),
      KVSTORE_DATA_DIR: options.dataDir,
      GOMAXPROCS: environment['GOMAXPROCS'] ?? String(NATS_THREADS),
    },
    arguments: ['-c', directory.natsConfigPath(name), '--log', directory.logPath(name)],
    metrics: null,
    log: directory.logPath(name),
  };
}

function memberPlans(
  app: typeof App.consensus | typeof App.storage,
  ports: PortPlan['consensus'],
  context: PlanContext,
): readonly ProcessPlan[] {
  return ports.map(({ metrics }, index) => {
    const number = context.members.numbers[index] as number;
    const node = nodeName(number);
    const name = `${app}-${number}`;
    return servicePlan({ name, app, node, metrics, user: { role: app, name: node } }, context, {
      KVSTORE_NODE_ID: node,
      ...(app === App.consensus && {
        KVSTORE_INITIAL_CLUSTER: initialCluster(context.members, number),
      }),
    });
  });
}

/**
 * Returns the `initial_cluster` option of a consensus process. A founder (a member since the
 * cluster's first start) always gets the list of founders, even after nodes were added. A node
 * added later gets all members except itself, because a node that is not on its own list cannot
 * found a new cluster.
 */
function initialCluster({ founders, numbers }: MemberList, number: number): string {
  const listed = founders.includes(number) ? founders : numbers.filter((each) => each !== number);
  return listed.map(nodeName).join(',');
}

function gatewayPlan(ports: GatewayPorts, context: PlanContext): ProcessPlan {
  const name = gatewayName(ports.number);
  const user = { role: App.gateway, name };
  const service = { name, app: App.gateway, node: null, metrics: ports.metrics, user };
  return servicePlan(service, context, gatewayVariables(ports, context));
}

/** Plans a node that runs everything in one process. The member node-i hosts gateway-i. */
function nodePlan(ports: GatewayPorts, context: PlanContext): ProcessPlan {
  const node = nodeName(ports.number);
  const user = { role: App.node, name: node };
  const service = { name: node, app: App.node, node, metrics: ports.metrics, user };
  return servicePlan(service, context, {
    // Enlarge the thread pool, because log writes share it with the storage's file I/O.
    UV_THREADPOOL_SIZE: context.environment['UV_THREADPOOL_SIZE'] ?? '8',
    ...linkVariables(ports, context),
    KVSTORE_NODE_ID: node,
    KVSTORE_INITIAL_CLUSTER: initialCluster(context.members, ports.number),
    ...gatewayVariables(ports, context),
  });
}

/**
 * Returns the variables for a node's direct connections (links) to other nodes. In a cluster
 * without nats-servers, they include the addresses of all nodes.
 */
function linkVariables(
  { link: own = 0 }: GatewayPorts,
  { ports, environment }: PlanContext,
): Readonly<Record<string, string>> {
  if (ports.nats.length > 0) {
    // Any free port will do, because the nodes announce their ports to each other.
    return { KVSTORE_LINK_PORT: environment['KVSTORE_LINK_PORT'] ?? '0' };
  }
  const peers = ports.gateways.map(
    ({ number, link = 0 }) => `${nodeName(number)}=${hostPort(LOOPBACK, link)}`,
  );
  return {
    KVSTORE_PEERS: peers.join(','),
    KVSTORE_LINK_HOST: LOOPBACK,
    KVSTORE_LINK_PORT: String(own),
  };
}

function gatewayVariables(
  { number, http, grpc, etcd }: GatewayPorts,
  context: PlanContext,
): Readonly<Record<string, string>> {
  const name = gatewayName(number);
  return {
    KVSTORE_GATEWAY_NAME: name,
    KVSTORE_HTTP_PORT: String(http),
    KVSTORE_GRPC_PORT: String(grpc),
    ...(etcd !== undefined && {
      KVSTORE_ETCD_PORT: String(etcd),
      ...etcdClientUrlsVariable(context),
    }),
    ...publicTlsVariables(name, context),
  };
}

/**
 * Returns the variable with the URLs to advertise to etcd clients, which then use these URLs as
 * their endpoints. The variable is left out if the user has set it, or if the host is a wildcard
 * address, whose public name is unknown.
 */
function etcdClientUrlsVariable({ options, ports }: PlanContext): Readonly<Record<string, string>> {
  if (options.hasEtcdClientUrls === true || reachableHost(options.host) !== options.host) return {};
  const urls = ports.gateways.map(({ etcd = 0 }) => publicUrl(etcd, options));
  return { KVSTORE_ETCD_CLIENT_URLS: urls.join(',') };
}

/** Fills in the TLS settings of the public ports that the user has not set. */
function publicTlsVariables(
  name: string,
  { options, clusterTls }: PlanContext,
): Readonly<Record<string, string>> {
  if (clusterTls === undefined) return {};
  const { certFile, keyFile } = clusterTls.serviceCertificate(name, /* isGateway */ true);
  return {
    ...(options.tls?.certFile === undefined && {
      KVSTORE_TLS_CERT_FILE: certFile,
      KVSTORE_TLS_KEY_FILE: keyFile,
    }),
    ...(options.tls?.caFile === undefined && { KVSTORE_TLS_CA_FILE: clusterTls.caFile }),
  };
}

function backupPlan({ metrics }: { readonly metrics: number }, context: PlanContext): ProcessPlan {
  const user = { role: App.backup, name: BACKUP_NAME };
  const service = { name: BACKUP_NAME, app: App.backup, node: null, metrics, user };
  return servicePlan(service, context, { KVSTORE_BACKUP_NAME: BACKUP_NAME });
}

interface Service {
  readonly name: string;
  readonly app: App;
  readonly node: string | null;
  /** The port of the metrics page. */
  readonly metrics: number;
  /** The identity with which the process logs in to NATS. */
  readonly user: Pick<BusIdentity, 'role' | 'name'>;
}

/**
 * Plans a process with the environment that all services share. `own` has the variables of this
 * process, which override the shared ones.
 */
function servicePlan(
  { name, app, node, metrics, user }: Service,
  { options, members, ports, directory, environment, clusterTls }: PlanContext,
  own: Readonly<Record<string, string>>,
): ProcessPlan {
  return {
    name,
    app,
    node,
    environment: {
      // glibc reuses the buffers of log entries, and returns larger ones to the system. `npm start`
      // sets the same.
      MALLOC_MMAP_THRESHOLD_: '1048576',
      MALLOC_TRIM_THRESHOLD_: '16777216',
      MALLOC_ARENA_MAX: '2',
      ...inheritedVariables(environment),
      ...secretVariables('KVSTORE_CLUSTER_SECRET', environment, () =>
        directory.clusterSecretFile(),
      ),
      ...secretVariables('KVSTORE_CLUSTER_SECRET_ALSO', environment, () =>
        directory.secondSecretFile(),
      ),
      KVSTORE_DATA_DIR: options.dataDir,
      KVSTORE_CLUSTER: options.cluster,
      ...(options.encryptionKeyFile !== undefined && {
        KVSTORE_ENCRYPTION_KEY_FILE: options.encryptionKeyFile,
      }),
      // A process that runs consensus overrides this list in `own` (see `initialCluster`).
      KVSTORE_INITIAL_CLUSTER: members.numbers.map(nodeName).join(','),
      ...(ports.nats.length > 0 && {
        KVSTORE_NATS_URL: ports.nats.map(({ client }) => natsUrl(client)).join(','),
        KVSTORE_NATS_USER: natsUserName(user),
        KVSTORE_NATS_PASSWORD_FILE: directory.passwordFile(natsUserName(user)),
      }),
      KVSTORE_METRICS_PORT: String(metrics),
      [OWN_LOG_VARIABLE]: directory.logPath(name),
      ...(clusterTls && busTlsVariables(clusterTls, name, app)),
      ...own,
    },
    arguments: [],
    metrics: `${httpOrigin(reachableHost(options.host), metrics)}/metrics`,
    log: directory.logPath(name),
  };
}

function busTlsVariables(
  tls: ClusterTls,
  name: string,
  app: App,
): Readonly<Record<string, string>> {
  const isPublic = app === App.gateway || app === App.node;
  const { certFile, keyFile } = tls.serviceCertificate(name, isPublic);
  return {
    KVSTORE_NATS_TLS_CA_FILE: tls.caFile,
    KVSTORE_NATS_TLS_CERT_FILE: certFile,
    KVSTORE_NATS_TLS_KEY_FILE: keyFile,
  };
}

/**
 * Returns the variables that pass a secret to a process: the user's own if set, or else the path of
 * a generated file.
 */
function secretVariables(
  variable: string,
  environment: Environment,
  generatedFile: () => string,
): Readonly<Record<string, string>> {
  const userSettings = [variable, `${variable}_FILE`].flatMap((name) => {
    const value = environment[name];
    return value === undefined || value === '' ? [] : [[name, value] as const];
  });
  return userSettings.length > 0
    ? Object.fromEntries(userSettings)
    : { [`${variable}_FILE`]: generatedFile() };
}

/**
 * nats-server gets half of the cores, and the services the rest. On two cores, a second nats-server
 * thread would cost more in wake-ups than it gains.
 */
const NATS_THREADS = Math.max(1, Math.floor(availableCores() / 2));

function inheritedVariables(environment: Environment): Record<string, string> {
  return Object.fromEntries(
    Object.entries(environment).filter(
      (entry): entry is [string, string] => entry[1] !== undefined && !PER_PROCESS.has(entry[0]),
    ),
  );
}

function writeNatsConfigs(context: PlanContext): void {
  const { options, members, ports, directory, environment, fileStoreBytes, clusterTls } = context;
  const names = members.numbers.map(nodeName);
  const identities = [
    ...(options.layout === 'nodes'
      ? ports.gateways.map(({ number }) => ({
          role: App.node,
          name: nodeName(number),
          gateway: gatewayName(number),
        }))
      : [
          ...names.map((name) => ({ role: App.consensus, name })),
          ...names.map((name) => ({ role: App.storage, name })),
          ...ports.gateways.map(({ number }) => ({ role: App.gateway, name: gatewayName(number) })),
        ]),
    ...(ports.backup === undefined ? [] : [{ role: App.backup, name: BACKUP_NAME }]),
  ];
  const natsCluster: NatsClusterConfig = {
    writtenBy: `\`${programLine(environment, 'cluster')}\` at every start`,
    cluster: options.cluster,
    servers: ports.nats.map(({ client, route }, i) => ({
      name: `nats-${i + 1}`,
      host: LOOPBACK,
      client,
      route,
      storeDir: join(options.dataDir, `nats-${i + 1}`),
      tls: clusterTls && {
        ...clusterTls.natsServerCertificate(`nats-${i + 1}`),
        caFile: clusterTls.caFile,
      },
    })),
    users: identities.map((identity) => ({
      ...identity,
      cluster: options.cluster,
      group: GROUP,
      password: quote(directory.password(natsUserName(identity))),
    })),
    fileStoreBytes,
    routePassword: directory.password(ROUTE_PASSWORD_NAME),
  };
  for (const server of natsCluster.servers) {
    directory.write(directory.natsConfigPath(server.name), natsConfig(server, natsCluster));
  }
}

function natsUrl(port: number): string {
  return `nats://${LOOPBACK}:${port}`;
}
