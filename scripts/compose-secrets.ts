/**
 * Generates the secrets of docker-compose.yml into a directory. Existing secrets are kept.
 *
 *   cluster-secret   key of the frames' MAC
 *   cluster-secret-also   initially empty: a second key, accepted during a rotation
 *   audit-key        key of the audit log, for docker-compose.audit.yml
 *   nats/<user>      the NATS password of one process; all gateways have that of the first
 *   nats.conf        the same passwords, and the routes, as variables for deploy/nats/nats.conf
 *
 * `auth-token` is not generated: each run copies it from KVSTORE_AUTH_TOKEN, or removes it. `overlays` lists the
 * overlay files of the last start.
 *
 * The script reads the NATS users from the configuration that uses them. It imports nothing of the
 * workspace, so that the image can run it as it is.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkOverlays, overlaysOf } from './compose-protection.ts';
import { checkSettings, ignoredSettings } from './compose-settings.ts';

const SECRET_BYTES = 32;
const USER = /user: "([^"]+)", password: \$(\w+)/g;
const ROUTE = /\$(route_(\w+))/g;

/** File system errors are passed on to the caller. */
export function generateSecrets(directory: string, natsConfiguration: string): void {
  mkdirSync(join(directory, 'nats'), { recursive: true, mode: 0o700 });
  secret(join(directory, 'cluster-secret'));
  secret(join(directory, 'audit-key'));
  const also = join(directory, 'cluster-secret-also');
  if (!existsSync(also)) replace(also, '');
  const text = readFileSync(natsConfiguration, 'utf8');
  // Users that share a variable have the password of the first one.
  const users = new Map(
    [...text.matchAll(USER)]
      .reverse()
      .map(([, user, variable]) => [String(variable), String(user)]),
  );
  const passwords = [...users].map(([variable, user]) => ({
    user,
    variable,
    password: secret(join(directory, 'nats', user)),
  }));
  const route = passwords.find(({ user }) => user === 'route');
  const variables = [
    ...passwords.map(({ variable, password }) => [variable, password] as const),
    ...[...text.matchAll(ROUTE)].map(([, variable, host]) => {
      const address = `${String(host).replaceAll('_', '-')}:6222`;
      return [String(variable), `nats-route://route:${route?.password}@${address}`] as const;
    }),
  ];
  const lines = variables.map(([name, value]) => `${name}: "${value}"\n`);
  replace(join(directory, 'nats.conf'), lines.join(''));
}

/** Reads the secret, or generates it if it is missing. */
function secret(path: string): string {
  try {
    // Editors add a trailing line break, which the services do not treat as part of the secret.
    return readFileSync(path, 'utf8').replace(/\r?\n$/, '');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    const made = randomBytes(SECRET_BYTES).toString('hex');
    replace(path, made);
    return made;
  }
}

function replace(path: string, content: string): void {
  writeFileSync(`${path}.new`, content, { mode: 0o600, flush: true });
  renameSync(`${path}.new`, path);
}

if (process.argv[1] === import.meta.filename) {
  const [directory, natsConfiguration] = process.argv.slice(2);
  if (directory === undefined || natsConfiguration === undefined) {
    process.stderr.write('usage: node compose-secrets.ts DIRECTORY NATS_CONFIGURATION\n');
    process.exit(1);
  }
  const tokenFile = join(directory, 'auth-token');
  const overlaysFile = join(directory, 'overlays');
  const token = process.env['KVSTORE_AUTH_TOKEN'];
  const earlierOverlays = existsSync(overlaysFile) ? readFileSync(overlaysFile, 'utf8') : '';
  const faults = [
    ...checkSettings(process.env),
    ...checkOverlays(process.env, earlierOverlays.match(/.+/g) ?? []),
  ];
  for (const fault of faults) process.stderr.write(`kvstore: CONFIGURATION: ${fault}\n`);
  for (const name of ignoredSettings(process.env)) {
    process.stderr.write(
      `kvstore: warning: ${name} in .env has no effect, unless your override file uses it.\n`,
    );
  }
  if (faults.length > 0) process.exit(1);
  generateSecrets(directory, natsConfiguration);
  replace(overlaysFile, overlaysOf(process.env).join('\n'));
  if (token === undefined) rmSync(tokenFile, { force: true });
  else replace(tokenFile, token);
}
