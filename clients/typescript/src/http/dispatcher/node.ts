/**
 * The parts of Node.js that the dispatcher's wire uses. They are reached without `import`, and typed
 * here, because the package is also compiled for browsers and has no dependencies.
 */
import { nodeModule } from '../../runtime/platform.ts';

export interface Bytes extends Uint8Array {
  toString(encoding?: 'utf8' | 'latin1'): string;
}

/** Version 1 of undici's interface for dispatchers. */
export interface Dispatcher {
  dispatch(options: DispatchOptions, handler: DispatchHandler): unknown;
}

export interface DispatchOptions {
  readonly origin: string;
  readonly path: string;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array | null;
  /** In milliseconds. 0 is no limit. */
  readonly headersTimeout: number;
  readonly bodyTimeout: number;
  /** True closes the connection after the response. Null leaves that to undici. */
  readonly reset: boolean | null;
}

export interface DispatchHandler {
  /** Called when the request has a connection, before any of it is sent. */
  onConnect(abort: (reason: Error) => void): void;
  /** `fields` has names and values in turn. Returning false would pause the response. */
  onHeaders(status: number, fields: readonly (Bytes | string)[]): boolean;
  onData(chunk: Bytes): boolean;
  onComplete(): void;
  onError(error: Error): void;
}

interface Modules {
  readonly buffer: { readonly Buffer: { concat(parts: readonly Uint8Array[]): Bytes } };
  readonly zlib: {
    gunzip(bytes: Uint8Array, done: (error: Error | null, result: Bytes) => void): void;
  };
}

interface Engine {
  readonly [DISPATCHER_KEY]?: Dispatcher;
}

/** Every version of undici, in Node.js or from npm, publishes its global dispatcher under this key. */
const DISPATCHER_KEY = Symbol.for('undici.globalDispatcher.1');

const engine = globalThis as Engine;

export function builtin<Name extends keyof Modules>(name: Name): Modules[Name] {
  return nodeModule(name) as Modules[Name];
}

export function globalDispatcher(): Dispatcher | undefined {
  // Node.js loads undici, which sets the dispatcher, at the first use of one of its globals.
  if (engine[DISPATCHER_KEY] === undefined) void new Headers();
  return engine[DISPATCHER_KEY];
}

/**
 * Whether this is the `fetch` of Node.js itself. Only its source tells it from a wrapper that copies
 * its name and length. The sandbox of Jest has one of another realm, whose dispatcher cannot be seen
 * from here. A wrong "no" only makes calls slower.
 */
export function isFetchOfNode(fetch: typeof globalThis.fetch): boolean {
  return (
    nodeModule('buffer') !== undefined &&
    Object.getPrototypeOf(fetch) === Function.prototype &&
    Function.prototype.toString.call(fetch).includes('internal/deps/undici')
  );
}
