/**
 * `grpc.health.v1.Health`, for load balancers and `grpc-health-probe`, as a single request or a
 * stream. Every service of the port reports the health of the whole port.
 */
import { ProtoReader, ProtoWriter, WireType } from '@kvstore/api';
import { GrpcStatus } from '@kvstore/contract';
import type { RpcServer, StreamCall, UnaryCall } from '@kvstore/grpc';
import { readRequest } from './read-request.ts';

export const HEALTH_SERVICE = 'grpc.health.v1.Health';
/** The path prefix of all health methods. */
export const HEALTH_PATH_PREFIX = `/${HEALTH_SERVICE}/`;

/** `HealthCheckResponse.ServingStatus`. */
const Serving = { yes: 1, no: 2, unknownService: 3 } as const;

export class HealthService {
  /** `''` stands for the whole port. */
  readonly #services: readonly string[];
  readonly #watchers = new Set<StreamCall>();
  #serving = false;

  constructor(services: readonly string[]) {
    this.#services = ['', ...services];
  }

  /** `trailersOfCheck` supplies the metadata that `Check` answers with. */
  addTo(server: RpcServer, trailersOfCheck?: () => UnaryCall['trailingMetadata']): void {
    server.unary(`${HEALTH_PATH_PREFIX}Check`, (message, call) => {
      const service = readRequest(message, readServiceName, (status) => call.fail(status));
      if (service === undefined) return;
      call.trailingMetadata = trailersOfCheck?.();
      if (this.#services.includes(service)) return call.respond(encode(this.#status));
      const text = `Health status unknown for service ${service}`;
      call.fail({ code: GrpcStatus.notFound, message: text });
    });
    server.serverStream(`${HEALTH_PATH_PREFIX}Watch`, (message, call) => {
      const service = readRequest(message, readServiceName, (status) => call.end(status));
      if (service !== undefined) this.#watch(service, call);
    });
    server.unary(`${HEALTH_PATH_PREFIX}List`, (_message, call) => call.respond(this.#encodeList()));
  }

  setServing(serving: boolean): void {
    if (serving === this.#serving) return;
    this.#serving = serving;
    const answer = encode(this.#status);
    for (const watcher of this.#watchers) watcher.write(answer);
  }

  /** An unknown service stays unknown, but the protocol requires that the call stays open. */
  #watch(service: string, call: StreamCall): void {
    if (!this.#services.includes(service)) {
      call.write(encode(Serving.unknownService));
      return;
    }
    call.onEnd = () => this.#watchers.delete(call);
    this.#watchers.add(call);
    call.write(encode(this.#status));
  }

  get #status(): number {
    return this.#serving ? Serving.yes : Serving.no;
  }

  /** Encodes a `HealthListResponse`: a map from each service to the answer of Check. */
  #encodeList(): Buffer {
    for (const service of this.#services) {
      sharedWriter.message(1, (entry) =>
        entry.entryText(1, service).message(2, (answer) => answer.uint(1, this.#status)),
      );
    }
    return sharedWriter.finish();
  }
}

/** One writer can be shared, because each message is written synchronously. */
const sharedWriter = new ProtoWriter();

/** Encodes a `HealthCheckResponse`. */
function encode(status: number): Buffer {
  return sharedWriter.uint(1, status).finish();
}

/** Decodes a `HealthCheckRequest`. Throws `DecodeError`. */
export function readServiceName(message: Buffer): string {
  const reader = new ProtoReader(message);
  let service = '';
  for (let field = reader.nextField(); field !== 0; field = reader.nextField()) {
    // `reader.matchOrSkip` skips the field if it has another wire type.
    if (field !== 1) reader.skip();
    else if (reader.matchOrSkip(WireType.bytes)) service = reader.text();
  }
  return service;
}
