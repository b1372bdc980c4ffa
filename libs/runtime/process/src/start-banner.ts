/** The banner that `npm start` and `kvstore start` print once the node is ready. */
import { resolve } from 'node:path';
import type { Config } from '@kvstore/config';
import { certifiedOrigin } from '@kvstore/outbound';
import {
  certificateOption,
  hostPort,
  httpOrigin,
  isLoopback,
  reachableHost,
  shellWord,
  tokenOption,
} from '@kvstore/std';
import { version } from './version.ts';

export interface Addresses {
  readonly rest: string;
  /** The REST address to use from this machine. Differs from `rest` if the node listens on all addresses. */
  readonly localRest: string;
  readonly grpc: string;
  /** Undefined if there is no etcd port. */
  readonly etcd?: string | undefined;
  readonly metrics: string;
}

interface Ports {
  readonly httpPort: number;
  readonly grpcPort: number;
  readonly etcdPort?: number | undefined;
}

export function addressesOf(
  { host }: Pick<Config, 'host'>,
  { httpPort, grpcPort, etcdPort }: Ports,
  metricsPort: number,
  isSecure: boolean,
): Addresses {
  return {
    rest: httpOrigin(host, httpPort, isSecure),
    localRest: httpOrigin(reachableHost(host), httpPort, isSecure),
    grpc: hostPort(host, grpcPort),
    etcd: etcdPort === undefined ? undefined : httpOrigin(host, etcdPort, isSecure),
    metrics: `${httpOrigin(host, metricsPort)}/metrics`,
  };
}

export function startBanner(addresses: Addresses, config: Config): string {
  const { cluster, nodeId, dataDir, host } = config;
  // `KV_IMAGE` is set in the container image, where a loopback address cannot be reached from
  // outside.
  const isUnreachable = process.env['KV_IMAGE'] !== undefined && isLoopback(host);
  const certFile = addresses.rest.startsWith('https:') ? config.tlsCertFile : undefined;
  // If the certificate does not cover the local address, `origin` names a host that it does cover,
  // and `curlOption` makes curl connect to the local address anyway.
  const { origin, curlOption } = certifiedOrigin(addresses.localRest, certFile);
  const tlsOptions = `${curlOption}${certificateOption(certFile && resolve(certFile))}`;
  return [
    `kvstore ${version} serves: ${nodeId} of cluster ${cluster}, data in ${resolve(dataDir)}`,
    `  REST     ${addresses.rest}`,
    `  console  ${origin}/`,
    `  gRPC     ${addresses.grpc}`,
    ...(addresses.etcd === undefined ? [] : [`  etcd     ${addresses.etcd}`]),
    `  metrics  ${addresses.metrics}`,
    ...(isUnreachable ? containerAdvice(config) : [curlAdvice(origin, tlsOptions, config)]),
    '',
  ].join('\n');
}

function curlAdvice(origin: string, tlsOptions: string, { authTokenFile }: Config): string {
  return `  try      curl -X PUT --data-binary "hello" -H "content-type: text/plain" ${tlsOptions}${tokenOption(authTokenFile && resolve(authTokenFile))}${shellWord(`${origin}/api/v1/keys/greeting`)}`;
}

function containerAdvice({ host, httpPort }: Config): readonly string[] {
  return [
    `  note     published ports do not reach ${host} inside a container. Use the image's \`start\` command instead:`,
    `  try      docker run --publish 127.0.0.1:${httpPort}:${httpPort} --env KVSTORE_ISOLATED_NETWORK=true --volume kvstore:/data kvstore start`,
  ];
}
