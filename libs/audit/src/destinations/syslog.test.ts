/** Servers that accept a connection and then refuse it. Syslog has no other way to refuse a record. */
import { eventually } from '@kvstore/testing';
import { Authority } from '../../../../test/support/certificates.ts';
import { hasRsyslog, startRsyslog } from '../../../../test/support/rsyslog.ts';
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts';
import { linesIn, put, startAuditLog, verify } from '../audit.test-support.ts';

(hasRsyslog ? describe : describe.skip)('with rsyslog (rsyslogd in PATH)', () => {
  const ends: (() => unknown)[] = [];

  afterEach(async () => {
    for (const end of ends.splice(0).reverse()) await end();
  });

  test('records are kept while it refuses the client, and arrive with a renewed certificate', async () => {
    const folder = temporaryDirectory();
    ends.push(() => folder.remove());
    const rsyslog = await startRsyslog(folder.path, 'gateway');
    ends.push(rsyslog.stop);
    const subject = { name: 'gateway', use: 'clientAuth' } as const;
    // Why no certificate with a wrong name: rsyslog sometimes accepts one, and stores its records.
    const certificates = {
      foreign: new Authority(folder.path, 'other-ca').issue('foreign', subject),
      expired: rsyslog.authority.issue('expired', { ...subject, days: -1 }),
    };
    const server = `127.0.0.1:${rsyslog.ports.tls}`;
    const anonymous = { type: 'syslog', address: `tls://${server}`, ca_file: rsyslog.caFile };
    const entries = [
      ...Object.values(certificates).map(({ certFile, keyFile }) => ({
        ...anonymous,
        cert_file: certFile,
        key_file: keyFile,
      })),
      anonymous,
      { type: 'syslog', address: `tcp://${server}` },
    ];
    for (const entry of entries) {
      const { audit, metric } = startAuditLog([entry], { waitMs: 20 });
      ends.push(() => audit.close());
      audit.record(put('kept'));
      const written = (): number => metric('records_total', 'syslog');
      await eventually('it has tried', () => audit.failing !== undefined || written() > 0);
      expect([entry, written(), audit.failing]).toEqual([
        entry,
        0,
        expect.stringContaining('it has closed the new connection'),
      ]);
    }

    for (const file of Object.keys(certificates)) rsyslog.authority.issue(file, subject);
    await eventually('all have arrived', () => linesIn(rsyslog.fileOf('tls')).length >= 4);
    expect(await verify([linesIn(rsyslog.fileOf('tls'))])).toMatchObject({
      records: 4,
      faults: [],
    });
  });
});
