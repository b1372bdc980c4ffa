import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withOpenssl } from '../../../../../test/support/certificates.ts';
import { directoryForEachTest } from '../../../../../test/support/test-directory.ts';
import { Authority } from './authority.ts';

const folder = directoryForEachTest();

const DAY_MS = 86_400_000;
const server = { name: 'gateway-1', hosts: ['localhost', '127.0.0.1', '::1'] };
const client = { name: 'admin', hosts: [] };
const open = (nowMs?: number): Authority => Authority.open(folder.path, 'kvstore dev', nowMs);
const read = (path: string): X509Certificate => new X509Certificate(readFileSync(path));

const openssl = (...words: readonly string[]): string =>
  execFileSync('openssl', words, { encoding: 'utf8', stdio: 'pipe' });

withOpenssl('openssl verifies a server by each of its names, and a client as one alone', () => {
  const authority = open();
  const { certFile } = authority.ensureCertificate('server', server);
  const strict = ['verify', '-x509_strict', '-CAfile', authority.caFile];
  const asServer = [...strict, '-purpose', 'sslserver'];
  expect(openssl(...asServer, '-verify_hostname', 'localhost', certFile)).toContain('OK');
  for (const address of ['127.0.0.1', '::1']) {
    expect(openssl(...asServer, '-verify_ip', address, certFile)).toContain('OK');
  }
  expect(() => openssl(...asServer, '-verify_ip', '127.0.0.2', certFile)).toThrow('mismatch');
  // nats-servers are clients of each other.
  expect(openssl(...strict, '-purpose', 'sslclient', certFile)).toContain('OK');

  const admin = authority.ensureCertificate('client', client).certFile;
  expect(openssl(...strict, '-purpose', 'sslclient', admin)).toContain('OK');
  expect(() => openssl(...asServer, admin)).toThrow('purpose');
  expect(openssl('x509', '-in', admin, '-noout', '-subject')).toMatch(/CN ?= ?admin/);

  // A certificate that the authority issues is not itself a CA.
  const text = openssl('x509', '-in', certFile, '-noout', '-text');
  expect(text).toContain('CA:FALSE');
  expect(text).toMatch(/Public-Key: \(256 bit\)/);
});

test('the authority is created once and valid for ten years, and its certificates for one year', () => {
  const now = Date.now();
  const first = open(now);
  const [ca, issued] = [read(first.caFile), new X509Certificate(first.issue(server).cert)];
  const days = ({ validTo }: X509Certificate): number =>
    Math.round((Date.parse(validTo) - now) / DAY_MS);
  expect([days(ca), days(issued)]).toEqual([3_650, 365]);
  const second = open();
  expect(second.cert).toBe(first.cert);
  expect(new X509Certificate(second.issue(client).cert).verify(ca.publicKey)).toBe(true);
  const late = open(now + 3_600 * DAY_MS).issue(server);
  expect(Date.parse(new X509Certificate(late.cert).validTo)).toBe(Date.parse(ca.validTo));
});

test('a certificate is kept until 30 days before it expires, or until it lacks a name', () => {
  const now = Date.now();
  const files = open(now).ensureCertificate('server', server);
  const kept = readFileSync(files.certFile, 'utf8');
  const after = (days: number, subject = server): string => {
    const { certFile } = open(now + days * DAY_MS).ensureCertificate('server', subject);
    return readFileSync(certFile, 'utf8');
  };
  expect(after(334)).toBe(kept);
  const renewed = after(336);
  expect(renewed).not.toBe(kept);
  const moved = after(336, { ...server, hosts: [...server.hosts, '10.0.0.9'] });
  expect(moved).not.toBe(renewed);
  expect(read(files.certFile).checkIP('10.0.0.9')).toBeDefined();
  writeFileSync(files.keyFile, 'cut off');
  expect(after(336)).not.toBe(moved);
  rmSync(join(folder.path, 'ca.crt'));
  rmSync(join(folder.path, 'ca.key'));
  const before = readFileSync(files.certFile, 'utf8');
  expect(after(336)).not.toBe(before);
});

test('only the owner may read its files', () => {
  open().ensureCertificate('server', server);
  const modes = readdirSync(folder.path).map((name) => statSync(join(folder.path, name)).mode);
  expect(modes.map((mode) => mode & 0o777)).toEqual([0o600, 0o600, 0o600, 0o600]);
});

test('an authority that cannot be used is reported, and never replaced', () => {
  const { caFile } = open();
  const whole = readFileSync(caFile);
  const refused = (nowMs?: number): unknown => {
    try {
      return open(nowMs);
    } catch (error) {
      return error;
    }
  };
  const code = 'CONFIGURATION';
  expect(refused(Date.now() + 3_651 * DAY_MS)).toMatchObject({
    code,
    message: expect.stringContaining('expired on') as string,
  });
  writeFileSync(caFile, 'damaged');
  expect(refused()).toMatchObject({
    code,
    message: expect.stringContaining('are damaged') as string,
  });
  writeFileSync(caFile, whole);
  rmSync(join(folder.path, 'ca.key'));
  expect(refused()).toMatchObject({
    code,
    message: expect.stringContaining('ca.key is missing') as string,
    remedy: expect.stringContaining(`remove ${folder.path}`) as string,
  });
});
