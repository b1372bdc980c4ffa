/** Invalid authentication settings fail the start, and the message names the option. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Shutdown } from '@kvstore/lifecycle';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { directoryForAllTests } from '../../../../../test/support/test-directory.ts';
import { openVerifiers, type VerifierConfig } from './open-verifiers.ts';

const folder = directoryForAllTests();

const NONE: VerifierConfig = {
  jwtIssuer: undefined,
  jwtAudience: undefined,
  jwtKeys: undefined,
  jwtCaFile: undefined,
  jwtUserClaim: 'sub',
  ldapUrl: undefined,
  ldapUserDn: undefined,
  ldapCaFile: undefined,
};
const JWT = { jwtIssuer: ['a'], jwtAudience: 'b', jwtKeys: 'https://127.0.0.1/' };
const LDAP = { ldapUrl: 'ldaps://127.0.0.1', ldapUserDn: 'uid={username},dc=test' };

test.each<[string, (text: string) => Partial<VerifierConfig>]>([
  ['jwt.ca_file: .* has no certificate', (text) => ({ ...JWT, jwtCaFile: text })],
  [
    'ldap.start_tls is false',
    () => ({
      ...LDAP,
      ldapUrl: 'ldap://127.0.0.1',
      ldapStartTls: 'false' as const,
      ldapCaFile: 'ca.crt',
    }),
  ],
  ['ldap.ca_file: .* cannot be read .EISDIR', () => ({ ...LDAP, ldapCaFile: folder.path })],
  ['jwt has no audience and no keys', () => ({ jwtIssuer: ['a'] })],
  ['ldap has no user_dn', () => ({ ldapUrl: LDAP.ldapUrl })],
])('%s', async (message, settings) => {
  const text = join(folder.path, 'text');
  writeFileSync(text, 'text');
  const log = new KvLogger('error', { write: () => undefined });
  const opened = openVerifiers(
    { ...NONE, ...settings(text) },
    { log, shutdown: new Shutdown({ log }) },
  );
  await expect(opened).rejects.toMatchObject({
    code: 'CONFIGURATION',
    message: expect.stringMatching(message) as string,
  });
});
