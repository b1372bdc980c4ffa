/**
 * The parts of Node.js that the sockets use. They are loaded without `import`, and typed here, because
 * the package is also compiled and bundled for browsers.
 */

export interface Bytes extends Uint8Array {
  indexOf(value: string | number, from?: number): number;
  subarray(start?: number, end?: number): Bytes & Uint8Array<ArrayBuffer>;
  toString(encoding?: 'utf8' | 'latin1', start?: number, end?: number): string;
  write(text: string, encoding: 'latin1'): number;
}

export interface Socket {
  readonly writableLength: number;
  on(event: 'error', listener: (error: Error) => void): this;
  on(event: 'connect' | 'secureConnect' | 'end' | 'close', listener: () => void): this;
  write(data: string | Uint8Array): boolean;
  setNoDelay(): this;
  setKeepAlive(isOn: boolean, afterMs: number): this;
  unref(): this;
  destroy(): this;
}

export interface ConnectOptions {
  readonly host: string;
  readonly port: number;
  readonly servername?: string;
  readonly ALPNProtocols?: readonly string[];
  readonly onread: { readonly buffer: Bytes; readonly callback: (length: number) => void };
}

export type Decompress = (
  bytes: Uint8Array,
  done: (error: Error | null, result: Bytes) => void,
) => void;

interface Modules {
  readonly buffer: {
    readonly Buffer: {
      allocUnsafe(size: number): Bytes;
      byteLength(text: string): number;
      concat(parts: readonly Uint8Array[]): Bytes;
      from(bytes: Uint8Array): Bytes;
    };
  };
  readonly diagnostics_channel: { channel(name: string): { readonly hasSubscribers: boolean } };
  readonly net: { connect(options: ConnectOptions): Socket; isIP(host: string): number };
  readonly tls: { connect(options: ConnectOptions): Socket };
  readonly util: { readonly types: { isProxy(value: unknown): boolean } };
  readonly zlib: Readonly<
    Record<'gunzip' | 'inflate' | 'inflateRaw' | 'brotliDecompress', Decompress>
  > & { readonly zstdDecompress?: Decompress };
}

interface Engine {
  readonly process?: { readonly getBuiltinModule?: (name: string) => unknown };
}

export function hasBuiltinModules(): boolean {
  return (globalThis as Engine).process?.getBuiltinModule !== undefined;
}

const loaded: Partial<Modules> = {};

export function builtin<Name extends keyof Modules>(name: Name): Modules[Name] {
  loaded[name] ??= (globalThis as Engine).process?.getBuiltinModule?.(name) as Modules[Name];
  return loaded[name] as Modules[Name];
}
