import { X509Certificate } from 'node:crypto';
import { PassThrough } from 'node:stream';
import { parseCredentials } from '@kvstore/service';
import { Authority, withOpenssl } from '../../../../test/support/certificates.ts';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { connectionCredentials, recordCertificate } from './client-certificate.ts';

const folder = directoryForAllTests();
const authority = new Authority(folder.path, 'ca');

withOpenssl.each([
  ['Doe, Jane', 'Doe, Jane'],
  [String.raw`#a\+b "c" <d>; CORP\\e`, String.raw`#a+b "c" <d>; CORP\e`],
  ['Zoë Müller/O=Example', 'Zoë Müller'],
  ['ann+UID=7', 'ann'],
  ['ann/CN=bob', ''],
])('the subject /CN=%s names the user %j', (name, username) => {
  const { cert } = authority.issue('client', { name, use: 'clientAuth' });
  const connection = new PassThrough();
  recordCertificate(connection, new X509Certificate(cert));
  const shown = parseCredentials(connectionCredentials(connection, undefined, undefined) ?? '');
  expect(shown).toEqual({ kind: 'certificate', username });
});

withOpenssl.each([
  ['/O=SPIRE', 'DNS:a,URI:spiffe://example.org/ann', 'spiffe://example.org/ann'],
  ['/', 'URI:spiffe://example.org/ann', 'spiffe://example.org/ann'],
  ['/CN=bob', 'URI:spiffe://example.org/ann', 'bob'],
  ['/O=SPIRE', 'URI:spiffe://example.org/ann,URI:spiffe://example.org/bob', ''],
  ['/O=SPIRE', 'URI:https://example.org/ann', ''],
  ['/O=SPIRE', '@names\n[names]\nDNS=a, URI:spiffe://example.org/ann', ''],
])('the subject %s with the names %j names the user %j', (name, names, username) => {
  const { cert } = authority.issue('client', { name, names, use: 'clientAuth' });
  const connection = new PassThrough();
  recordCertificate(connection, new X509Certificate(cert));
  const shown = parseCredentials(connectionCredentials(connection, undefined, undefined) ?? '');
  expect(shown).toEqual({ kind: 'certificate', username });
});
