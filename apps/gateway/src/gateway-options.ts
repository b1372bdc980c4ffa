/** The options of a `Gateway` and of its servers for HTTP, gRPC and etcd's API. */
import type { FrameSecret } from '@kvstore/contract';
import type { Leadership } from '@kvstore/features/etcd/api';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import type { HttpLimits } from '@kvstore/nest-kit';
import type { HealthRegistry, HostsConfig } from '@kvstore/process';
import type { ExchangeProtection, ServiceParts } from '@kvstore/service';
import type { GrpcLimits } from './grpc/grpc-server.ts';
import type { TrustedProxies } from './proxy/trusted-proxies.ts';
import type { GatewayTls } from './tls/gateway-tls.ts';

export interface GatewayOptions extends Omit<
  ServiceParts,
  'features' | 'requiresClientCertificate'
> {
  readonly host: string;
  /** 0 chooses a free port. */
  readonly httpPort: number;
  /** 0 chooses a free port. */
  readonly grpcPort: number;
  /** Undefined if there is no etcd port. */
  readonly etcd?: EtcdOptions | undefined;
  readonly log: KvLogger;
  readonly health: HealthRegistry;
  /**
   * Tells the other gateways whether this one requires credentials, and learns whether they do.
   * Absent if the store has no other gateways.
   */
  readonly exchangeProtection?: ExchangeProtection;
  readonly httpLimits?: Partial<HttpLimits>;
  readonly grpcLimits?: GrpcLimits;
  /** If undefined, no client port uses TLS. */
  readonly tls?: GatewayTls | undefined;
  /** If undefined, no proxy is trusted to forward a client's address or identity. */
  readonly proxies?: TrustedProxies | undefined;
  /** Origins of pages that may use the REST API. `*` allows all. */
  readonly corsOrigins?: readonly string[] | undefined;
  /** The options that name this gateway, such as `allowed_hosts`. By default, only `host` does. */
  readonly hosts?: HostsConfig;
  /**
   * Limit on the total size of the bodies of all unanswered requests, for each protocol. Further
   * requests are refused unread.
   */
  readonly bodiesBytesMax?: number;
}

export interface EtcdOptions {
  /** 0 chooses a free port. */
  readonly port: number;
  readonly namespace: string;
  /** Defaults to the address that the client connected to. */
  readonly clientUrls: readonly string[] | undefined;
  readonly leadership: Leadership;
  /** Memory in which the threads of a gateway share the latest revision. See `EtcdKeyspace`. */
  readonly revisionMemory?: SharedArrayBuffer | undefined;
  /** The cluster secret, from which the key for the auth tokens of etcd's API is derived. */
  readonly secret: FrameSecret;
}
