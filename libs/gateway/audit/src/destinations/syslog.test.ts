/** A real server that accepts a connection and then refuses it. Syslog has no other way to refuse a record. */
import { connect, createServer } from 'node:net';
import { crash } from '@kvstore/std';
import { eventually, listenLocally } from '@kvstore/testing';
import { Authority } from '../../../../../test/support/certificates.ts';
import { hasRsyslog, startRsyslog } from '../../../../../test/support/peers/rsyslog.ts';
import { temporaryDirectory } from '../../../../../test/support/temporary-directory.ts';
import { linesIn, put, startAuditLog, verify } from '../audit.test-support.ts';

const SUBJECT = { name: 'gateway', use: 'clientAuth' } as const;
const ends: (() => unknown)[] = [];

afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

/** Until `release`, the server gets only the ClientHello. In TLS 1.3, that lets the client finish its handshake. */
async function startHoldingProxy(serverPort: number) {
  const released = Promise.withResolvers<void>();
  const proxy = createServer((client) => {
    const server = connect(serverPort, '127.0.0.1');
    server.on('error', () => client.end()).pipe(client);
    client.on('error', () => undefined).on('close', () => server.destroy());
    client.once('data', (hello) => {
      server.write(hello);
      client.pause();
      released.promise.then(() => client.pipe(server)).catch(crash);
    });
    ends.unshift(() => client.destroy());
  });
  ends.push(() => proxy.close());
  return { port: await listenLocally(proxy), release: released.resolve };
}

(hasRsyslog ? describe : describe.skip)('with rsyslog (rsyslogd in PATH)', () => {
  test('records are kept while it refuses the client, and arrive with a renewed certificate', async () => {
    const folder = temporaryDirectory();
    ends.push(() => folder.remove());
    const rsyslog = await startRsyslog(folder.path, 'gateway');
    ends.push(rsyslog.stop);
    // A certificate with a wrong name is not tested, because rsyslog sometimes accepts one, and
    // stores its records.
    const certificates = {
      foreign: new Authority(folder.path, 'other-ca').issue('foreign', SUBJECT),
      expired: rsyslog.authority.issue('expired', { ...SUBJECT, days: -1 }),
    };
    const identities = Object.values(certificates).map(({ certFile, keyFile }) => ({
      cert_file: certFile,
      key_file: keyFile,
    }));
    const proxy = await startHoldingProxy(rsyslog.ports.tls);
    const anonymous = {
      type: 'syslog',
      address: `tls://127.0.0.1:${proxy.port}`,
      ca_file: rsyslog.caFile,
    };
    const entries = [anonymous, ...identities.map((identity) => ({ ...anonymous, ...identity }))];
    const logs = entries.map((entry) => {
      const log = startAuditLog([entry], { waitMs: 20 });
      ends.push(() => log.audit.close());
      log.audit.record(put('kept'));
      return log;
    });
    await eventually('all count as accepted', () =>
      logs.every(({ metric }) => metric('records_total', 'syslog') === 2),
    );

    proxy.release();
    const plain = startAuditLog(
      [{ type: 'syslog', address: `tcp://127.0.0.1:${rsyslog.ports.tls}` }],
      { waitMs: 20 },
    );
    ends.push(() => plain.audit.close());
    for (const { audit } of [...logs, plain]) {
      await eventually('it reports the refusal', () =>
        /closed the new connection/.test(audit.failing ?? ''),
      );
    }

    for (const file of Object.keys(certificates)) rsyslog.authority.issue(file, SUBJECT);
    await eventually('all have arrived', () => linesIn(rsyslog.fileOf('tls')).length >= 4);
    expect(await verify([linesIn(rsyslog.fileOf('tls'))])).toMatchObject({
      records: 4,
      faults: [],
    });
  });
});
