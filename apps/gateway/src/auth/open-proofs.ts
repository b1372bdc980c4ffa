/** The checks of credentials that a configuration asks for. */
import type { Config } from '@kvstore/config';
import type * as Identity from '@kvstore/identity';
import { type Shutdown, StartError } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/logs';
import { followFiles } from '@kvstore/process';
import { readAuthorities } from '@kvstore/tls';
import type { Proofs } from './proofs.ts';

export type ProofConfig = Pick<Config, 'jwtUserClaim'> &
  Partial<Pick<Config, Extract<keyof Config, `jwt${string}` | `ldap${string}`>>>;

interface Parts {
  readonly log: EventLog;
  readonly shutdown: Shutdown;
  readonly lookMs?: number;
}

/** Throws `StartError`. */
export async function openProofs(config: ProofConfig, parts: Parts): Promise<Proofs> {
  let passwords: Identity.PasswordChecks | undefined;
  let otherKeys = (): void => undefined;
  return {
    async password(username, password, hash) {
      if (passwords === undefined) passwords = new (await load()).PasswordChecks();
      return passwords.check(username, password, hash);
    },
    ldap: await ldapOf(config),
    jwt: await jwtOf(config, parts, () => otherKeys()),
    onOtherKeys(listener) {
      otherKeys = listener;
    },
  };
}

/** Why later: most stores have no users, and it costs start time. */
const load = (): Promise<typeof Identity> => import('@kvstore/identity');

async function ldapOf(config: ProofConfig): Promise<Proofs['ldap']> {
  const { ldapUrl: url, ldapUserDn: userDn, ldapCaFile: caFile } = config;
  if (url === undefined && userDn === undefined) return undefined;
  if (url === undefined || userDn === undefined) {
    throw missing('ldap', url === undefined ? 'url' : 'user_dn');
  }
  const { LdapLogin } = await load();
  const directory = LdapLogin.open({
    url,
    userDn,
    startTls: config.ldapStartTls && config.ldapStartTls === 'true',
    ca: await authoritiesIn('ldap.ca_file', caFile),
  });
  return (username, password, wasRight) => directory.check(username, password, wasRight);
}

async function jwtOf(
  config: ProofConfig,
  parts: Parts,
  onKeysChanged: () => void,
): Promise<Proofs['jwt']> {
  const { jwtIssuer: issuer, jwtAudience: audience, jwtKeys: keys, jwtCaFile: caFile } = config;
  const given = { issuer, audience, keys };
  const absent = Object.entries(given).filter(([, value]) => value === undefined);
  if (absent.length === 3) return undefined;
  if (issuer === undefined || audience === undefined || keys === undefined) {
    throw missing('jwt', absent.map(([name]) => name).join(' and no '));
  }
  const { JwtVerifier } = await load();
  const verifier = await JwtVerifier.open(
    {
      ...{ issuer, audience, keys, userClaim: config.jwtUserClaim },
      audienceClaim: config.jwtAudienceClaim ?? 'aud',
      ca: await authoritiesIn('jwt.ca_file', caFile),
    },
    { ...parts, follow: followFiles, onKeysChanged },
  );
  return (token) => verifier.verify(token);
}

async function authoritiesIn(
  option: string,
  path: string | undefined,
): Promise<string | undefined> {
  return path === undefined ? undefined : readAuthorities({ option, path });
}

function missing(section: string, names: string): StartError {
  return new StartError(
    'CONFIGURATION',
    `${section} has no ${names}`,
    `Set it, or remove the other settings of ${section}.`,
  );
}
