/** Every type of destination, against a server that only makes the TLS handshake. */
import { once } from 'node:events';
import { copyFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { eventually } from '@kvstore/testing';
import { Authority, withOpenssl } from '../../../../../../test/support/certificates.ts';
import { directoryForAllTests } from '../../../../../../test/support/test-directory.ts';
import { destinationOf, eventOf, NEVER } from './brokers.test-support.ts';

const folder = directoryForAllTests();

withOpenssl.each([
  ['webhook', 'https', { secret: `whsec_${'a'.repeat(32)}` }],
  ['kafka', 'tls', { topic: 'events' }],
  ['jetstream', 'tls', {}],
])(
  '%s trusts an intermediate authority that has replaced its ca_file',
  async (type, scheme, fields) => {
    const former = new Authority(folder.path, 'former');
    const authority = new Authority(folder.path, 'ca', {
      authority: new Authority(folder.path, 'root'),
    });
    const { cert, key } = authority.issue('server', { name: 'server', names: 'IP:127.0.0.1' });
    let isTrusted = false;
    const tls = createTlsServer({ cert, key }, (socket) => {
      socket
        .on('error', () => undefined)
        .once('data', () => {
          isTrusted = true;
          socket.destroy();
        });
    });
    const server = createServer((socket) => {
      const greeting =
        type === 'jetstream' ? 'INFO {"version":"2.11.0","tls_required":true}\r\n' : '';
      socket.write(greeting, () => tls.emit('connection', socket));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    try {
      const url = `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
      const destination = await destinationOf({ type, url, ca_file: former.caFile, ...fields });
      const deliver = async () =>
        (await destination.open('test', NEVER)).deliver([eventOf('a')], NEVER);
      await expect(deliver()).rejects.toThrow(/certificate/);
      expect(isTrusted).toBe(false);
      copyFileSync(authority.caFile, former.caFile);
      await eventually('the server is trusted', async () => {
        await expect(deliver()).rejects.toBeDefined();
        return isTrusted;
      });
    } finally {
      server.close();
    }
  },
);
