/** What the configuration says about the other store. */
import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import type { Config } from '@kvstore/config';
import { refusedAddress } from '@kvstore/identity';
import { errorCode, StartError } from '@kvstore/lifecycle';
import { DecodeError, tokensIn } from '@kvstore/std';
import { type Credentials, Peer } from './peer.ts';
import type { Range } from './source/page-reader.ts';

export interface MirrorLink {
  readonly peer: Peer;
  /** Undefined: the two stores are regions, either of which may be the standby. */
  readonly edge: Range | undefined;
  readonly hasCredentials: boolean;
}

/** The configuration has `follow` or `mirror.peer`. Connects to nothing. Throws `StartError`. */
export function openLink(config: Config): MirrorLink {
  const { follow, mirrorPeer, followNamespace = 'default', prefix = '' } = config;
  const [option, urls = []] = follow ? ['follow', follow] : ['mirror.peer', mirrorPeer];
  for (const url of urls) {
    const refusal = refusedAddress(url, ['https', 'http'], true);
    if (refusal !== undefined)
      refuse(`${option}: ${url} ${refusal}`, 'Name gateways of the other store.');
  }
  const { authorization, cert, ca } = credentialsOf(config);
  if ((cert ?? ca) !== undefined && !urls.every((url) => url.startsWith('https:'))) {
    refuse(
      `the certificates under mirror have no effect, because ${option} has no TLS`,
      'Use https://.',
    );
  }
  return {
    peer: new Peer(urls, () => credentialsOf(config)),
    edge: follow && { namespace: followNamespace, prefix },
    hasCredentials: (authorization ?? cert) !== undefined,
  };
}

function credentialsOf(config: Config): Credentials {
  const ca = pemOf('ca_file', config.mirrorCaFile);
  const [cert, key] = [
    pemOf('cert_file', config.mirrorCertFile),
    pemOf('key_file', config.mirrorKeyFile),
  ];
  try {
    if (cert !== undefined) createSecureContext({ cert, key });
  } catch (error) {
    const cause = `mirror.cert_file and mirror.key_file cannot be used (${errorCode(error)})`;
    refuse(cause, 'Give a certificate and its own key.');
  }
  return { ca, cert, key, authorization: authorizationOf(config) };
}

function authorizationOf(config: Config): string | undefined {
  const { mirrorTokenFile, mirrorUser, mirrorPasswordFile } = config;
  if (mirrorPasswordFile !== undefined) {
    const text = read('password_file', mirrorPasswordFile).toString();
    const password = text.replace(/^\uFEFF/, '').replace(/\r?\n$/, '');
    return `Basic ${Buffer.from(`${mirrorUser}:${password}`).toString('base64')}`;
  }
  try {
    return mirrorTokenFile && `Bearer ${tokensIn(read('token_file', mirrorTokenFile))[0]}`;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return refuse(
      `mirror.token_file: ${error.message}`,
      'Write a token of the other store into it.',
    );
  }
}

function pemOf(name: string, path: string | undefined): Buffer | undefined {
  const pem = path === undefined ? undefined : read(name, path);
  if (pem?.includes('-----BEGIN ') !== false) return pem;
  return refuse(`mirror.${name}: ${path} is not in PEM`, 'Convert it with openssl.');
}

function read(name: string, path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    const cause = `mirror.${name}: cannot read ${path} (${errorCode(error)})`;
    return refuse(cause, 'Check the path, and let the user of this process read it.');
  }
}

function refuse(cause: string, remedy: string): never {
  throw new StartError('CONFIGURATION', cause, remedy);
}
