/**
 * The gRPC edge: `kvstore.v1.KVStore` over the public operations, with health and reflection.
 *
 * Why not Nest's gRPC transport: it wraps every unary call in observables, guards and interceptors
 * that are not used here.
 */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { operationNames, operationOf, streamOf } from '@kvstore/api';
import { type Metadata, RpcServer, type Status } from '@kvstore/grpc';
import { listenError } from '@kvstore/lifecycle';
import { type EventLog, rarely } from '@kvstore/lifecycle/logs';
import { RELEASE_HEADER, REQUEST_ID_HEADER, requestIdOf } from '@kvstore/nest-kit';
import { version } from '@kvstore/process';
import { type Service, STORE_ID_HEADER } from '@kvstore/service';
import type { TlsListener } from '@kvstore/tls';
import type { TrustedProxies } from '../proxy/trusted-proxies.ts';
import { identityOfCall } from '../tls/client-certificate.ts';
import { GrpcCall } from './grpc-call.ts';
import { unaryMethod } from './methods.ts';
import { watchMethod } from './watch-method.ts';
import type { GatewayTls } from '../tls/gateway-tls.ts';
import { grpcFailure } from './grpc-failure.ts';
import { HEALTH_PATH_PREFIX, HEALTH_SERVICE, HealthService } from './health.ts';
import { serveReflection } from './reflection.ts';

const SERVICE_NAME = 'kvstore.v1.KVStore';
const MESSAGE_BYTES_MAX = 24 * 1024 * 1024;
const BUFFERED_BYTES_MAX = 256 * 1024 * 1024;

export type GrpcLimits = NonNullable<ConstructorParameters<typeof RpcServer>[0]['limits']>;

export class GrpcServer {
  readonly #service: Service;
  readonly #health = new HealthService([SERVICE_NAME]);
  readonly #server: RpcServer;
  readonly #proxies: TrustedProxies | undefined;
  #tlsListener: TlsListener | undefined;

  /** `bodiesBytesMax` limits the total size of the request messages that are being received or processed. */
  constructor(
    service: Service,
    log: EventLog,
    bodiesBytesMax = Infinity,
    limits: GrpcLimits = {},
    proxies?: TrustedProxies,
  ) {
    this.#proxies = proxies;
    this.#service = service;
    this.#server = new RpcServer({
      refusalOf: (metadata, socket) =>
        this.#storeRefusalOf(metadata) ?? this.#credentialsRefusalOf(metadata, socket),
      shareOf: (metadata, socket) =>
        service.calls.shareOf(identityOfCall({ metadata, socket }).credentials),
      limits,
      messageBytesMax: MESSAGE_BYTES_MAX,
      bufferedBytesMax: Math.min(BUFFERED_BYTES_MAX, bodiesBytesMax),
      onError: (error) => log.event('error', 'call failed', { err: error }),
      onDrop: rarely(() => {
        const remedy = 'let clients share channels, raise max_connections, or add a gateway';
        log.event('error', 'too many gRPC connections: further ones are closed', { remedy });
      }),
      onTick: () => this.#health.setServing(service.notReadyReason === undefined),
    });
    for (const name of operationNames) {
      const serve = unaryMethod(service.calls, name);
      this.#server.unary(operationOf(name).path, (message, call) =>
        service.calls.serve(serve, new GrpcCall(message, call)),
      );
    }
    this.#server.serverStream(streamOf('Watch').path, watchMethod(service));
    this.#health.addTo(this.#server, () => {
      const { ownAndRelatedIds } = service.storeIdentity;
      return {
        [RELEASE_HEADER]: version,
        ...(ownAndRelatedIds !== undefined && { [STORE_ID_HEADER]: ownAndRelatedIds }),
      };
    });
    serveReflection(this.#server, [SERVICE_NAME, HEALTH_SERVICE]);
  }

  /** Resolves with the port; `port` 0 chooses a free one. Throws `StartError`. */
  async listen(host: string, port: number, tls?: GatewayTls): Promise<number> {
    const accept = this.createAcceptor(tls);
    try {
      return await this.#server.listen(host, port, accept);
    } catch (error) {
      throw listenError(error, 'grpc_port', host, port);
    }
  }

  /**
   * Returns the function that serves a new connection of the gRPC port. With `tls`, the connection
   * first goes to a TLS listener, which passes it to `accept` after the handshake.
   */
  createAcceptor(tls?: GatewayTls): (socket: Socket) => void {
    const tlsListener = tls?.createListener(['h2'], (socket) => this.accept(socket));
    this.#tlsListener = tlsListener;
    return (socket) => (tlsListener ?? this).accept(socket);
  }

  /** Serves an existing connection, which may have arrived on another port. */
  accept(socket: Duplex): void {
    this.#proxies?.registerIfTrusted(socket);
    this.#server.accept(socket);
  }

  /** Stops accepting, and waits up to `graceMs` for calls in flight. */
  async close(graceMs: number): Promise<void> {
    await this.#server.close(graceMs);
    // Also close the connections that are still in their TLS handshake.
    this.#tlsListener?.closeAllConnections();
  }

  /**
   * Refuses a call whose store id header does not match this store. The refusal includes the actual
   * ids, if known.
   */
  #storeRefusalOf(metadata: Metadata): Status | undefined {
    const refusal = this.#service.storeIdentity.refusalOf(metadata.get(STORE_ID_HEADER));
    if (refusal === undefined) return undefined;
    const status = grpcFailure(refusal, requestIdOf(metadata.get(REQUEST_ID_HEADER)));
    const { ownAndRelatedIds } = this.#service.storeIdentity;
    if (ownAndRelatedIds === undefined) return status;
    return { ...status, metadata: { ...status.metadata, [STORE_ID_HEADER]: ownAndRelatedIds } };
  }

  /**
   * An early check of the credentials, before the call's method runs and authenticates the call
   * itself. Refuses only credentials that can be found invalid synchronously. Health checks are
   * exempt.
   *
   * If authentication is asynchronous, the call is let through, and its method awaits the result.
   * Reflection skips that wait, which is harmless because the API's definition is public.
   */
  #credentialsRefusalOf(metadata: Metadata, socket: Duplex): Status | undefined {
    const identity = identityOfCall({ metadata, socket });
    const caller = this.#service.calls.authenticate(identity.credentials);
    // If the promise rejects, the method reports the error.
    if (caller instanceof Promise) return void caller.catch(() => undefined);
    if (caller.kind === 'caller') return undefined;
    const target = metadata.get(':path');
    if (target?.startsWith(HEALTH_PATH_PREFIX) === true) return undefined;
    const requestId = requestIdOf(metadata.get(REQUEST_ID_HEADER));
    this.#service.audit?.recordRefusal(
      'grpc',
      'POST',
      { ...identity, requestId, socket, target },
      caller,
    );
    return grpcFailure(caller, requestId);
  }
}
