/** A TCP or TLS server that answers each HTTP request with the bytes that the test chooses. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer, type TlsOptions } from 'node:tls';

export interface RawRequest {
  /** The request line, without the query and the version. */
  readonly line: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  /** Counts the connections of the server from 0. */
  readonly connection: number;
  readonly socket: Socket;
}

export class RawServer {
  readonly requests: RawRequest[] = [];
  readonly sockets: Socket[] = [];
  port = 0;
  readonly #server: Server;

  private constructor(onRequest: (request: RawRequest) => void, tls: TlsOptions | undefined) {
    const accept = (socket: Socket): void => {
      const connection = this.sockets.push(socket) - 1;
      socket.setNoDelay().on('error', () => undefined);
      readRequests(socket, (parsed) => {
        const request = { ...parsed, connection, socket };
        this.requests.push(request);
        onRequest(request);
      });
    };
    this.#server = tls === undefined ? createServer(accept) : createTlsServer(tls, accept);
  }

  static async start(onRequest: (request: RawRequest) => void, tls?: TlsOptions) {
    const server = new RawServer(onRequest, tls);
    await once(server.#server.listen(0, '127.0.0.1'), 'listening');
    server.port = (server.#server.address() as AddressInfo).port;
    return server;
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  [Symbol.dispose](): void {
    this.#server.close();
    for (const socket of this.sockets) socket.destroy();
  }
}

/** A complete response with a length. */
export function response(body: string | Buffer, fields = '', status = '200 OK'): Buffer {
  const head = `HTTP/1.1 ${status}\r\n${fields}content-length: ${Buffer.byteLength(body)}\r\n\r\n`;
  return Buffer.concat([Buffer.from(head), Buffer.from(body)]);
}

/** The JSON of an entry, which also passes for the answer of a put. */
export function entryJson(value: string): string {
  return JSON.stringify({ key: 'k', value, content_type: 'text/plain', version: 1, revision: 1 });
}

function readRequests(
  socket: Socket,
  onRequest: (request: Pick<RawRequest, 'line' | 'headers' | 'body'>) => void,
): void {
  let bytes = Buffer.alloc(0);
  socket.on('data', (chunk: Buffer) => {
    bytes = Buffer.concat([bytes, chunk]);
    const headEnd = bytes.indexOf('\r\n\r\n');
    if (headEnd === -1) return;
    const [first = '', ...lines] = bytes.toString('latin1', 0, headEnd).split('\r\n');
    const fields = lines.map((line) => /^([^:]*):\s*(.*)$/.exec(line) ?? []);
    const headers = Object.fromEntries(fields.map(([, n = '', v = '']) => [n.toLowerCase(), v]));
    const end = headEnd + 4 + Number(headers['content-length'] ?? 0);
    if (bytes.length < end) return;
    const body = bytes.toString('utf8', headEnd + 4, end);
    bytes = bytes.subarray(end);
    onRequest({ line: first.replace(/(\?\S*)? HTTP\/1\.1$/, ''), headers, body });
  });
}
