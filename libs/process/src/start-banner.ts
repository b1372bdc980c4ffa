/** What `npm start` and `kvstore start` print when the node serves. */
import { resolve } from 'node:path';
import type { Config } from '@kvstore/config';
import {
  certificateOption,
  hostPort,
  httpOrigin,
  reachableHost,
  shellWord,
  tokenOption,
} from '@kvstore/std';
import { version } from './version.ts';

export interface Addresses {
  readonly rest: string;
  /** The address from this machine, if the node listens on all addresses. */
  readonly nearRest: string;
  readonly grpc: string;
  /** Undefined: there is no etcd port. */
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
    nearRest: httpOrigin(reachableHost(host), httpPort, isSecure),
    grpc: hostPort(host, grpcPort),
    etcd: etcdPort === undefined ? undefined : httpOrigin(host, etcdPort, isSecure),
    metrics: `${httpOrigin(host, metricsPort)}/metrics`,
  };
}

export function startBanner(addresses: Addresses, config: Config): string {
  const { cluster, nodeId, dataDir, authTokenFile, tlsCertFile } = config;
  const certFile = addresses.rest.startsWith('https:') ? tlsCertFile : undefined;
  return [
    `kvstore ${version} serves: ${nodeId} of cluster ${cluster}, data in ${resolve(dataDir)}`,
    `  REST     ${addresses.rest}`,
    `  console  ${addresses.nearRest}/`,
    `  gRPC     ${addresses.grpc}`,
    ...(addresses.etcd === undefined ? [] : [`  etcd     ${addresses.etcd}`]),
    `  metrics  ${addresses.metrics}`,
    `  try      curl -X PUT --data-binary "hello" -H "content-type: text/plain" ${certificateOption(certFile && resolve(certFile))}${tokenOption(authTokenFile && resolve(authTokenFile))}${shellWord(`${addresses.nearRest}/api/v1/keys/greeting`)}`,
    '',
  ].join('\n');
}
