/** The parts of Fastify's request and reply that our handlers use; the adapter's types satisfy them. */
import type { IncomingMessage, ServerResponse } from 'node:http';

export interface HttpRequest {
  /** The request id. */
  readonly id: string;
  readonly raw: IncomingMessage;
  /** `url` is the pattern of the route's path. */
  readonly routeOptions: { readonly url?: string | undefined };
}

export interface HttpReply {
  readonly raw: ServerResponse;
  /** Tells Fastify that the handler answers through `raw` by itself. */
  hijack(): void;
}
