/** Prepares TLS and the kind of login that a seed has drawn, and issues the credentials of each person. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { needs } from '@kvstore/testing';
import { Authority } from '@kvstore/tls/authority';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import type { Preparation } from '../../../faults/site.ts';
import { hasSlapd, PEOPLE as DIRECTORY, startSlapd } from '../../../support/peers/slapd.ts';
import type { Circumstances } from '../circumstances.ts';
import { GUEST_ROLE, HISTORY_ROLE, PEOPLE, type Person, Rights } from '../people.ts';

export interface Credentials {
  readonly token?: string;
  readonly user?: { readonly username: string; readonly password: string };
  /** Over HTTP, the proxy presents it in place of `token`. */
  readonly certificate?: { readonly cert: Buffer; readonly key: Buffer };
}

export interface Logins {
  /** The authority of the gateways in PEM, if they use TLS. */
  readonly ca: string | undefined;
  readonly admin: Credentials;
  readonly credentials: Readonly<Record<Person, Credentials>>;
}

export type Surroundings = Pick<Preparation, 'folder' | 'dataDir' | 'setVariables' | 'onStop'>;

type Issue = (person: Person) => Credentials | Promise<Credentials>;

const ADMIN_TOKEN = 'the-token-of-the-administrator';
const ISSUER = 'https://login.test';
const AUDIENCE = 'kvstore';

export async function prepareLogins(
  { login, tls }: Circumstances,
  surroundings: Surroundings,
): Promise<Logins> {
  const authority = tls ? prepareTls(surroundings) : undefined;
  const admin = login === 'none' ? {} : prepareToken(surroundings);
  if (new Rights(login).hasRoles)
    surroundings.setVariables({
      KVSTORE_GUEST_ROLES: GUEST_ROLE,
      KVSTORE_GUEST_NAMESPACES: 'default',
    });
  const issuers: Record<typeof login, () => Issue | Promise<Issue>> = {
    none: () => () => admin,
    token: () => () => admin,
    password: () => withPassword,
    ldap: () => prepareDirectory(surroundings),
    jwt: () => prepareIssuer(surroundings),
    certificate: () => prepareCertificates(surroundings, authority!),
  };
  const issue = await issuers[login]();
  const credentials = {
    ann: await issue('ann'),
    bob: await issue('bob'),
    eve: await issue('eve'),
    ida: await issue('ida'),
  };
  return { ca: authority?.cert, admin, credentials };
}

export function authorizationOf({ token, user }: Credentials): string | undefined {
  if (user !== undefined) return `Basic ${btoa(`${user.username}:${user.password}`)}`;
  return token && `Bearer ${token}`;
}

export function passwordOf(username: string): string {
  return `the password of ${username}`;
}

function withPassword(username: Person): Credentials {
  return { user: { username, password: passwordOf(username) } };
}

/** A cluster finds the authority in its data directory, and then uses TLS between its processes, too. */
function prepareTls({ dataDir, setVariables, onStop }: Surroundings): Authority {
  const authority = Authority.open(join(dataDir, 'tls'), 'The model');
  const { certFile, keyFile } = authority.ensureCertificate('public', {
    name: 'localhost',
    hosts: ['localhost', '127.0.0.1'],
  });
  setVariables({ KVSTORE_TLS_CERT_FILE: certFile, KVSTORE_TLS_KEY_FILE: keyFile });
  const trusted = getCACertificates();
  setDefaultCACertificates([authority.cert]);
  onStop(() => setDefaultCACertificates(trusted));
  return authority;
}

function prepareToken({ folder, setVariables }: Surroundings): Credentials {
  const file = join(folder, 'admin.token');
  writeFileSync(file, ADMIN_TOKEN, { mode: 0o600 });
  setVariables({ KVSTORE_AUTH_TOKEN_FILE: file });
  return { token: ADMIN_TOKEN };
}

async function prepareDirectory({ setVariables, onStop }: Surroundings): Promise<Issue> {
  needs(hasSlapd, 'slapd');
  const slapd = await startSlapd(
    Object.fromEntries(PEOPLE.map((name) => [name, passwordOf(name)])),
  );
  onStop(() => slapd.stop());
  setVariables({
    KVSTORE_LDAP_URL: `ldap://127.0.0.1:${slapd.port}`,
    KVSTORE_LDAP_USER_DN: `uid={username},${DIRECTORY}`,
  });
  return withPassword;
}

/** These people are no users of the store: a group in their token gives them their role. */
async function prepareIssuer({ folder, setVariables }: Surroundings): Promise<Issue> {
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const file = join(folder, 'jwks.json');
  writeFileSync(file, JSON.stringify({ keys: [await exportJWK(publicKey)] }));
  const mappings = PEOPLE.map((group) => ({
    group,
    roles: [group, HISTORY_ROLE],
    namespaces: ['*'],
  }));
  setVariables({
    KVSTORE_JWT_ISSUER: ISSUER,
    KVSTORE_JWT_AUDIENCE: AUDIENCE,
    KVSTORE_JWT_KEYS: file,
    KVSTORE_JWT_GROUP_ROLES: JSON.stringify(mappings),
  });
  return async (person) => {
    const jwt = new SignJWT({ iss: ISSUER, aud: AUDIENCE, sub: person, groups: [person] });
    return {
      token: await jwt
        .setProtectedHeader({ alg: 'ES256' })
        .setExpirationTime('7d')
        .sign(privateKey),
    };
  };
}

function prepareCertificates({ setVariables }: Surroundings, authority: Authority): Issue {
  setVariables({
    KVSTORE_TLS_CA_FILE: authority.caFile,
    KVSTORE_TLS_CLIENT_AUTH: 'verify_client_cert_if_given',
  });
  return (name) => {
    const { certFile, keyFile } = authority.ensureCertificate(name, { name, hosts: [] });
    const certificate = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
    return { token: `the-certificate-of-${name}`, certificate };
  };
}
