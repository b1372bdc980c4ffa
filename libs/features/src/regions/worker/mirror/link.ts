/**
 * Builds, from the configuration, the client with which this store reaches the other store of a
 * mirror pair. This "link" is unrelated to the links between consensus processes. `openPeer` also
 * builds the client for the witness of a failover, from that section of the configuration.
 */
import { createSecureContext } from 'node:tls';
import { errorCode, StartError } from '@kvstore/lifecycle';
import {
  type ReadFile,
  refusedAddress,
  reloadingTlsFiles,
  type ReloadLog,
} from '@kvstore/outbound';
import { DecodeError, tokensIn } from '@kvstore/std';
import type { FeatureConfig } from '../../../options.ts';
import { type Credentials, Peer } from './peer.ts';
import type { Range } from '../source/page-reader.ts';

export interface MirrorLink {
  readonly peer: Peer;
  /**
   * The key range to copy, if this store is an edge (option `follow`). Undefined if the two stores
   * are a primary and its standby (option `mirror.peer`), which copies everything.
   */
  readonly edge: Range | undefined;
  readonly hasCredentials: boolean;
}

/** The options for authenticating to another store. */
export interface Login {
  /** The configuration section of these options, for error messages. */
  readonly section: string;
  readonly tokenFile: string | undefined;
  readonly user?: string | undefined;
  readonly passwordFile?: string | undefined;
  readonly caFile: string | undefined;
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
}

/**
 * Requires `follow` or `mirror.peer` in the configuration. Opens no connection. Throws
 * `StartError`.
 */
export function openLink(config: FeatureConfig, log: ReloadLog): MirrorLink {
  const { follow, mirrorPeer, followNamespace = 'default', prefix = '' } = config;
  const option = follow ? 'follow' : 'mirror.peer';
  const urls = follow ?? mirrorPeer ?? [];
  const login = {
    section: 'mirror',
    tokenFile: config.mirrorTokenFile,
    user: config.mirrorUser,
    passwordFile: config.mirrorPasswordFile,
    caFile: config.mirrorCaFile,
    certFile: config.mirrorCertFile,
    keyFile: config.mirrorKeyFile,
  };
  return {
    peer: openPeer(option, urls, login, log),
    edge: follow && { namespace: followNamespace, prefix },
    hasCredentials: (login.tokenFile ?? login.passwordFile ?? login.certFile) !== undefined,
  };
}

/** `option` names the option that `urls` came from. Opens no connection. Throws `StartError`. */
export function openPeer(
  option: string,
  urls: readonly string[],
  login: Login,
  log: ReloadLog,
): Peer {
  for (const url of urls) {
    // `mayBePlain` allows unencrypted connections to other machines.
    const refusal = refusedAddress(url, ['https', 'http'], /* mayBePlain */ true);
    if (refusal !== undefined)
      refuse(`${option}: ${url} ${refusal}`, 'Specify gateways of the other store.');
  }
  const currentCredentials = reloadingTlsFiles(
    (readFile) => credentialsOf(login, readFile),
    login.section,
    log,
  );
  const { cert, ca } = currentCredentials();
  if ((cert ?? ca) !== undefined && !urls.every((url) => url.startsWith('https:'))) {
    refuse(
      `the certificates under ${login.section} have no effect, because ${option} has no TLS`,
      'Use https://.',
    );
  }
  return new Peer(urls, currentCredentials, login.section);
}

function credentialsOf(login: Login, readFile: ReadFile): Credentials {
  const { section } = login;
  const ca = pemOf(`${section}.ca_file`, login.caFile, readFile);
  const cert = pemOf(`${section}.cert_file`, login.certFile, readFile);
  const key = pemOf(`${section}.key_file`, login.keyFile, readFile);
  try {
    if (cert !== undefined) createSecureContext({ cert, key });
  } catch (error) {
    const cause = `${section}.cert_file and ${section}.key_file cannot be used (${errorCode(error)})`;
    refuse(cause, 'Provide a certificate and its matching key.');
  }
  // `allowsPinning` lets `ca` be the other store's own certificate instead of a CA.
  return { ca, cert, key, allowsPinning: true, authorization: authorizationOf(login, readFile) };
}

function authorizationOf(
  { section, tokenFile, user, passwordFile }: Login,
  readFile: ReadFile,
): string | undefined {
  if (passwordFile !== undefined) {
    const text = read(`${section}.password_file`, passwordFile, readFile).toString();
    // Remove a byte order mark and a final line break, which editors may add.
    const password = text.replace(/^\uFEFF/, '').replace(/\r?\n$/, '');
    return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
  }
  try {
    return tokenFile && `Bearer ${tokensIn(read(`${section}.token_file`, tokenFile, readFile))[0]}`;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return refuse(
      `${section}.token_file: ${error.message}`,
      'Put a token for the other store in the file.',
    );
  }
}

/**
 * Reads the file of the option `name`, or returns undefined if the option is not set. Throws
 * `StartError` unless the file is PEM.
 */
function pemOf(name: string, path: string | undefined, readFile: ReadFile): Buffer | undefined {
  if (path === undefined) return undefined;
  const pem = read(name, path, readFile);
  if (pem.includes('-----BEGIN ')) return pem;
  return refuse(`${name}: ${path} is not in PEM format`, 'Convert it with openssl.');
}

function read(name: string, path: string, readFile: ReadFile): Buffer {
  try {
    return readFile(path);
  } catch (error) {
    const cause = `${name}: cannot read ${path} (${errorCode(error)})`;
    return refuse(cause, 'Check the path, and that this process has permission to read the file.');
  }
}

function refuse(cause: string, remedy: string): never {
  throw new StartError('CONFIGURATION', cause, remedy);
}
