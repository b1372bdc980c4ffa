/**
 * grpc: a gRPC server on sockets of `node:net`, with its own HPACK, HTTP/2 and gRPC framing. With
 * the existing Node.js implementations, the transport costs several times more than the call itself
 * (DESIGN.md).
 */
export { RpcServer } from './grpc/rpc-server.ts';
export type { Metadata } from './grpc/metadata.ts';
export type { Status } from './grpc/status.ts';
export type { StreamCall, StreamHandler } from './grpc/stream-call.ts';
export type { UnaryCall } from './grpc/unary-call.ts';
export { HTTP2_LIMITS } from './http2/limits.ts';
