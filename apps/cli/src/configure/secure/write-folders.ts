/**
 * Writes the folders of `kvstore configure --secure`: nodes of `kvstore start` with TLS, an administrator, encryption at
 * rest and encrypted backups.
 *
 * The output has one folder for each machine, and a folder `secrets` that the administrator keeps.
 * For an existing cluster (`isNew` is false), the certificates and options are written again.
 *
 * Invariants
 *   1. No machine's folder has the authority's key or the administrator's password.
 *   2. Secrets are generated only for a new cluster. A new secret would not match the data, the
 *      backups or the other nodes.
 */
import { join, resolve } from 'node:path';
import { hashPasswordSync, whyPasswordIsInvalid } from '@kvstore/identity/password-hash';
import { manualPage, shellWord } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import {
  openAuthority,
  issueCertificates,
  readFileIfExists,
  writePrivateFile,
  readOrCreateSecret,
} from '../private-files.ts';
import { ADMIN, nodeOptions, serviceDropIn } from './node-files.ts';
import { endpointsOf, type SecurePlan } from './plan.ts';

/** The secrets that every machine gets, with their encodings. */
const SHARED_SECRETS = {
  'cluster-secret': 'hex',
  'auth-token': 'hex',
  'encryption-key': 'base64',
  'backup-key': 'base64',
} as const;
const PASSWORD = 'admin-password';
/**
 * X.509 limits the length of a certificate's common name. Truncating the host name there is
 * harmless, because clients check the subject alternative names.
 */
const COMMON_NAME_LENGTH_MAX = 64;

/** Returns the text to print. Throws `CommandError`. */
export function writeFolders(outputFolder: string, plan: SecurePlan, isNew: boolean): string {
  const secrets = join(outputFolder, 'secrets');
  // The calls below create any secret that is missing, which would break invariant 2.
  if (!isNew) requireSecrets(secrets);
  const passwordHash = passwordHashOf(join(secrets, PASSWORD));
  const shared = Object.entries(SHARED_SECRETS).map(
    ([name, encoding]) => [name, readOrCreateSecret(join(secrets, name), encoding)] as const,
  );
  const authority = openAuthority(join(secrets, 'tls'), plan.cluster);
  for (const host of plan.hosts) {
    const files = [
      ...shared,
      ...issueCertificates(host.slice(0, COMMON_NAME_LENGTH_MAX), host, authority),
      ['kvstore.yaml', nodeOptions(host, plan, passwordHash)],
      ['systemd.conf', serviceDropIn(plan)],
    ] as const;
    for (const [name, content] of files) writePrivateFile(join(outputFolder, host, name), content);
  }
  writePrivateFile(join(outputFolder, 'admin.env'), adminVariables(resolve(secrets), plan));
  writePrivateFile(join(outputFolder, 'cluster.json'), `${JSON.stringify(plan, undefined, 2)}\n`);
  return instructionsText(outputFolder, plan, isNew);
}

function requireSecrets(folder: string): void {
  for (const name of [...Object.keys(SHARED_SECRETS), PASSWORD, 'tls/ca.key']) {
    const path = join(folder, name);
    if (readFileIfExists(path)) continue;
    const source = name in SHARED_SECRETS ? 'the folder of any machine' : 'where you keep it';
    throw new CommandError(`${path} is missing or empty: copy it back from ${source}`);
  }
}

function passwordHashOf(path: string): string {
  const password = readOrCreateSecret(path);
  const fault = whyPasswordIsInvalid(password);
  if (fault !== undefined) throw new CommandError(`the password in ${path} ${fault}`);
  return hashPasswordSync(password);
}

function adminVariables(secrets: string, plan: SecurePlan): string {
  const variables = {
    KVSTORE_ENDPOINTS: endpointsOf(plan).join(','),
    KVSTORE_CA_FILE: join(secrets, 'tls/ca.crt'),
    KVSTORE_USER: ADMIN,
    KVSTORE_PASSWORD_FILE: join(secrets, PASSWORD),
  };
  return Object.entries(variables)
    .map(([name, value]) => `export ${name}=${shellWord(value)}\n`)
    .join('');
}

function instructionsText(
  outputFolder: string,
  { hosts, storage }: SecurePlan,
  isNew: boolean,
): string {
  const path = (name: string): string => shellWord(join(outputFolder, name));
  const firstSteps = [
    storage.folder === undefined
      ? `Give every machine credentials for the bucket ${storage.bucket}.`
      : `Mount one network folder at ${storage.folder} on every machine.`,
    'Copy each folder to its machine, and run this in it:',
    '  kvstore start --data-dir /var/lib/kvstore',
    'Then initialize the store once, from here:',
    `  . ${path('admin.env')}`,
    `  kvstore init --token-file ${path('secrets/auth-token')} --timeout 1m`,
  ];
  const laterSteps = [
    'The secrets are kept, and the certificates last another year. Copy each folder to its machine.',
    'A running node loads its certificate at once, and changed options at its next start.',
  ];
  return [
    ...hosts.map((host) => join(outputFolder, host)),
    '',
    ...(isNew ? firstSteps : laterSteps),
    '',
    `Keep ${shellWord(outputFolder)} private, and store a copy of it separately from the machines and the backups. A restore needs:`,
    `  ${path('secrets/backup-key')}      to read the backups; nothing can replace it`,
    `  ${path(`secrets/${PASSWORD}`)}  to log in as ${ADMIN}; not on any node`,
    `  ${path('secrets/tls/ca.key')}      for new certificates that your clients trust; not on any node`,
    `The steps are in ${manualPage('operate/setup')}.`,
    '',
  ].join('\n');
}
