/** The options of a `Gateway` and its protocol edges. */
import type { FrameSecret } from '@kvstore/contract';
import type { Leadership } from '@kvstore/features/etcd/api';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import type { ControlTransport, HttpLimits } from '@kvstore/nest-kit';
import type { ExchangeProtection, ServiceParts } from '@kvstore/service';
import type { GatewayModuleOptions } from './gateway.module.ts';
import type { GrpcLimits } from './grpc/grpc-server.ts';
import type { TrustedProxies } from './proxy/trusted-proxies.ts';
import type { GatewayTls } from './tls/gateway-tls.ts';

export interface GatewayOptions
  extends GatewayModuleOptions, Omit<ServiceParts, 'features' | 'requiresClientCertificate'> {
  readonly host: string;
  /** The option `isolated_network`: the operator declares that only trusted clients can reach the gateway. */
  readonly isIsolated?: boolean;
  /** 0 chooses a free port. */
  readonly httpPort: number;
  /** 0 chooses a free port. */
  readonly grpcPort: number;
  /** Undefined if there is no etcd port. */
  readonly etcd?: EtcdOptions | undefined;
  readonly log: KvLogger;
  /**
   * Serves the control plane of the gateway and of the imported modules. Absent if another thread
   * serves it.
   */
  readonly control?: ControlTransport;
  /**
   * Reports whether this gateway requires credentials, and learns the same about the others. Absent
   * if the store has no other gateways.
   */
  readonly exchangeProtection?: ExchangeProtection;
  readonly httpLimits?: Partial<HttpLimits>;
  readonly grpcLimits?: GrpcLimits;
  /** If undefined, neither port uses TLS. */
  readonly tls?: GatewayTls | undefined;
  /** If undefined, no proxy is trusted to forward a client's address or identity. */
  readonly proxies?: TrustedProxies | undefined;
  /** Origins of pages that may use the REST API. `*` allows all. */
  readonly corsOrigins?: readonly string[] | undefined;
  /**
   * Size limit for the bodies of unanswered requests, for each protocol. Further requests are
   * refused unread.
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
  /** The cluster secret, from which the token key is derived. */
  readonly secret: FrameSecret;
}
