/** http1: an HTTP/1.1 server for hot routes, on the sockets of a `node:http` server. */
export { Http1Edge } from './edge.ts';
export type { Http1Options } from './edge.ts';
export type { Http1Request } from './request.ts';
