/** Creates the credential verifiers (password, LDAP and JWT) from the configuration. */
import type { KvCluster } from '@kvstore/cluster-client';
import type { Config } from '@kvstore/config';
import type * as Identity from '@kvstore/identity';
import { type Shutdown, StartError } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { ReadTls } from '@kvstore/outbound';
import { reloadOnChange } from '@kvstore/process';
import { readAuthoritiesSync } from '@kvstore/tls';
import { ALL_LOGINS, type Logins } from '../access/logins.ts';
import type { Verifiers } from './verifiers.ts';

export type VerifierConfig = Pick<Config, 'jwtUserClaim'> &
  Partial<Pick<Config, Extract<keyof Config, `jwt${string}` | `ldap${string}`>>>;

interface Parts {
  readonly log: EventLog;
  readonly shutdown: Shutdown;
  /** Required for LDAP sessions. */
  readonly client?: KvCluster;
  /** How often the JWT key file is checked for changes. */
  readonly lookMs?: number;
}

/** Throws `StartError`. */
export async function openVerifiers(
  config: VerifierConfig,
  parts: Parts,
  { groupRoles }: Logins = ALL_LOGINS,
): Promise<Verifiers> {
  let passwords: Identity.PasswordChecks | undefined;
  // Replaced by the listener that the caller registers later, through `onIssuerKeysChanged`.
  let keysChanged = (): void => undefined;
  return {
    async password(username, password, hash) {
      const { PasswordChecks } = await loadIdentity();
      passwords ??= new PasswordChecks();
      return passwords.check(username, password, hash);
    },
    ...(await openLdapVerifiers(config, [...groupRoles.ldap.keys()], parts)),
    jwt: await openJwtVerifier(config, parts, () => keysChanged()),
    onIssuerKeysChanged(listener) {
      keysChanged = listener;
    },
  };
}

/** Loaded on demand: most stores have no users, and loading slows down startup. */
const loadIdentity = (): Promise<typeof Identity> => import('@kvstore/identity');

async function openLdapVerifiers(
  config: VerifierConfig,
  groups: readonly string[],
  { log, client, shutdown }: Parts,
): Promise<Pick<Verifiers, 'ldap' | 'ldapGroups' | 'ldapSessions'>> {
  const { ldapUrl: url, ldapUserDn: userDn, ldapCaFile: caFile } = config;
  const { ldapUserBase: userBase, ldapStartTls: startTls } = config;
  const isOff = [url, userDn, userBase, startTls, ...groups].every((each) => each === undefined);
  if (isOff) return { ldap: undefined };
  if (url === undefined || userDn === undefined) {
    throw missingOptionError('ldap', url === undefined ? 'url' : 'user_dn');
  }
  if (startTls === 'false' && caFile !== undefined && /^ldap:/i.test(url)) {
    throw new StartError(
      'CONFIGURATION',
      'ldap.ca_file is set, but ldap.start_tls is false, so the server cannot be verified',
      'Set ldap.start_tls to true, or remove ldap.ca_file to connect without TLS.',
    );
  }
  const { LdapLogin } = await loadIdentity();
  const ldapLogin = LdapLogin.open({
    url,
    userDn,
    userBase,
    groups,
    // The option is text. If it is not set, it stays undefined.
    startTls: startTls && startTls === 'true',
    tls: await loadCaFile('ldap.ca_file', caFile, log),
  });
  return {
    ldapSessions: client && (await openLdapSessions(ldapLogin, client, shutdown)),
    ldap: ldapLogin.check.bind(ldapLogin),
    ...(groups.length > 0 && { ldapGroups: ldapLogin.groupsOf.bind(ldapLogin) }),
  };
}

async function openLdapSessions(
  ldapLogin: Identity.LdapLogin,
  client: KvCluster,
  shutdown: Shutdown,
): Promise<Verifiers['ldapSessions']> {
  const { LdapSessions } = await import('./ldap-sessions.ts');
  // The callback checks a session's password again. It returns the user's groups, or false if the
  // password is now wrong.
  const sessions = new LdapSessions(client, async ({ username, password, isMapped }) => {
    // The password was correct before, so it bypasses the limit on failed attempts.
    const isRevalidation = true;
    // The groups are needed only if they are mapped to the user's roles.
    if (isMapped) return ldapLogin.groupsOf(username, password, isRevalidation);
    const answer = await ldapLogin.check(username, password, isRevalidation);
    return answer === true ? [] : answer;
  });
  shutdown.add('LDAP sessions', async () => sessions.stop());
  return sessions;
}

async function openJwtVerifier(
  config: VerifierConfig,
  parts: Parts,
  onKeysChanged: () => void,
): Promise<Verifiers['jwt']> {
  const { jwtIssuer: issuer, jwtAudience: audience, jwtKeys: keys, jwtCaFile: caFile } = config;
  const required = { issuer, audience, keys };
  const absent = Object.entries(required).filter(([, value]) => value === undefined);
  const { jwtAudienceClaim: audienceClaim, jwtGroupRoles = [], jwtGroupsClaim } = config;
  const mapsGroups = jwtGroupRoles.length > 0;
  if (jwtGroupsClaim !== undefined && !mapsGroups) {
    const remedy = 'Set it, or remove jwt.groups_claim.';
    throw new StartError('CONFIGURATION', 'jwt has a groups_claim and no group_roles', remedy);
  }
  const isOff =
    absent.length === Object.keys(required).length && !mapsGroups && audienceClaim === undefined;
  if (isOff) return undefined;
  if (issuer === undefined || audience === undefined || keys === undefined) {
    throw missingOptionError('jwt', absent.map(([name]) => name).join(' and no '));
  }
  const { JwtVerifier } = await loadIdentity();
  const verifier = await JwtVerifier.open(
    {
      issuers: issuer,
      audience,
      keys,
      userClaim: config.jwtUserClaim,
      audienceClaim: audienceClaim ?? 'aud',
      groupsClaim: mapsGroups ? (jwtGroupsClaim ?? 'groups') : undefined,
      tls: await loadCaFile('jwt.ca_file', caFile, parts.log),
    },
    { ...parts, followKeyFile: reloadOnChange, onKeysChanged },
  );
  return (token) => verifier.verify(token);
}

async function loadCaFile(
  option: string,
  path: string | undefined,
  log: EventLog,
): Promise<ReadTls | undefined> {
  if (path === undefined) return undefined;
  const { reloadingTlsFiles } = await import('@kvstore/outbound');
  return reloadingTlsFiles(
    (read) => ({ ca: readAuthoritiesSync({ option, path }, read) }),
    option,
    log,
  );
}

function missingOptionError(section: string, names: string): StartError {
  return new StartError(
    'CONFIGURATION',
    `${section} has no ${names}`,
    `Set it, or remove the other settings of ${section}.`,
  );
}
