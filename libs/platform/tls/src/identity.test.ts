import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Authority, withOpenssl } from '../../../../test/support/certificates.ts';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { type IdentityFiles, isSameIdentity, readIdentity } from './identity.ts';

const folder = directoryForAllTests();
const authority = new Authority(folder.path, 'ca');
const own = authority.issue('own', { name: 'localhost' });
const other = authority.issue('other', { name: 'localhost' });

const named = (option: string, path: string) => ({ option, path });

/** The files of `own`, with the overrides in `more`. */
const filesOf = (more: { cert?: string; key?: string; ca?: string } = {}): IdentityFiles => ({
  cert: named('cert_file', more.cert ?? own.certFile),
  key: named('key_file', more.key ?? own.keyFile),
  ca: more.ca === undefined ? undefined : named('ca_file', more.ca),
});

function saved(name: string, content: string | Uint8Array): string {
  const path = join(folder.path, name);
  writeFileSync(path, content);
  return path;
}

const openssl = (...words: readonly string[]): Buffer =>
  execFileSync('openssl', words, { stdio: 'pipe' });

withOpenssl('files are read as editors and tools save them', async () => {
  const plain = await readIdentity(filesOf());
  expect(plain.validToMs).toBeGreaterThan(Date.now() + 29 * 86_400_000);
  const windows = `\uFEFF${own.cert.toString().replaceAll('\n', '\r\n')}`;
  const utf16 = Buffer.from(`\uFEFFsome notes\n${own.key.toString()}`, 'utf16le');
  const variants: readonly Parameters<typeof filesOf>[0][] = [
    { cert: saved('windows.crt', windows), key: saved('utf16.key', utf16) },
    {
      cert: saved('own.der', openssl('x509', '-in', own.certFile, '-outform', 'der')),
      key: saved('own.key.der', openssl('pkey', '-in', own.keyFile, '-outform', 'der')),
    },
  ];
  const both = saved('both.pem', Buffer.concat([own.key, own.cert]));
  for (const files of [...variants, { cert: both, key: both }]) {
    const identity = await readIdentity(filesOf(files));
    expect([files, isSameIdentity(identity, plain)]).toEqual([files, true]);
  }
  expect(
    isSameIdentity(
      await readIdentity(filesOf({ cert: other.certFile, key: other.keyFile })),
      plain,
    ),
  ).toBe(false);
});

withOpenssl(
  'what is wrong is one line with the option, the file and a remedy, without the key',
  async () => {
    const encrypted = join(folder.path, 'encrypted.key');
    openssl('pkey', '-in', own.keyFile, '-aes256', '-passout', 'pass:secret', '-out', encrypted);
    const none = join(folder.path, 'none');
    const noise = saved('noise', 'certificate\n');
    const [weak, weakKey] = [join(folder.path, 'weak.crt'), join(folder.path, 'weak.key')];
    const words = ['req', '-x509', '-nodes', '-newkey', 'rsa:1024', '-subj', '/CN=weak'];
    openssl(...words, '-keyout', weakKey, '-out', weak);
    const { certFile, keyFile } = own;
    const wrong: readonly [Parameters<typeof filesOf>[0], string][] = [
      [{ cert: none }, `cert_file: ${none} does not exist`],
      [{ cert: noise }, `cert_file: ${noise} has no certificate that can be read`],
      [{ cert: keyFile }, `cert_file: ${keyFile} has no certificate, only a private key`],
      [{ key: certFile }, `key_file: ${certFile} has no private key`],
      [{ key: noise }, `key_file: ${noise} has no key that can be read`],
      [{ key: encrypted }, `key_file: ${encrypted} is encrypted with a passphrase`],
      [{ key: other.keyFile }, `key_file: ${other.keyFile} is not the key of ${certFile}`],
      [
        { cert: weak, key: weakKey },
        `cert_file: ${weak} is too weak for TLS (ERR_SSL_EE_KEY_TOO_SMALL)`,
      ],
      [{ ca: folder.path }, `ca_file: ${folder.path} cannot be read (EISDIR)`],
    ];
    const secret = readFileSync(own.keyFile, 'utf8').split('\n')[1] as string;
    for (const [files, message] of wrong) {
      const error = await readIdentity(filesOf(files)).catch((thrown: unknown) => thrown);
      expect(error).toMatchObject({ code: 'CONFIGURATION', message });
      expect(JSON.stringify(error)).not.toContain(secret);
    }
  },
);
