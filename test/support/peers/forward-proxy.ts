/** A fake corporate proxy. Every tunnel leads to the requested port of 127.0.0.1, whatever host it names. */
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';

/** `login` is `USER:PASSWORD`. A request for port 1 is never answered. */
export async function startForwardProxy(login: string) {
  const requests: { readonly target: string; readonly headers: IncomingHttpHeaders }[] = [];
  const sockets: Duplex[] = [];
  const server = createServer().on('connect', ({ url: target = '', headers }, socket) => {
    requests.push({ target, headers });
    sockets.push(socket.on('error', () => undefined));
    const port = Number(target.split(':').at(-1));
    if (port === 1) return;
    if (headers['proxy-authorization'] !== `Basic ${Buffer.from(login).toString('base64')}`) {
      return void socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
    }
    socket.write('HTTP/1.1 200 Connection established\r\n\r\n');
    pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests,
    close(): void {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  };
}
