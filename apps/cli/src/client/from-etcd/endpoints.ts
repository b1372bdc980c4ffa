/** Reads from the command line how to reach etcd and the etcd port of the store. */
import { millisecondsOf } from '@kvstore/client';
import { type Arguments, UsageError } from '@kvstore/config';
import { decodeLine } from '@kvstore/std';
import { readSecurity, securityOf } from '../security.ts';
import { durationOf } from '../session.ts';
import { readText, tokenSource } from '../store-token.ts';
import type { ConnectionOptions } from './connection.ts';

const TLS_OPTIONS = ['etcd-ca-file', 'etcd-cert-file', 'etcd-key-file'];

export async function sourceOptions(given: Arguments): Promise<ConnectionOptions> {
  const urls = urlsOf(given, 'from-etcd');
  const tlsOption = TLS_OPTIONS.find((name) => given.has(name));
  if (tlsOption !== undefined && urls.some(({ protocol }) => protocol !== 'https:')) {
    throw new UsageError(`--${tlsOption} has no effect without TLS: use https:// in --from-etcd`);
  }
  const [ca, cert, key] = TLS_OPTIONS.map((name) => {
    const path = given.text(name);
    return path === undefined ? undefined : { option: `--${name}`, path };
  });
  return {
    name: 'etcd',
    remedy: 'Check --from-etcd, and the options that begin with --etcd',
    urls,
    security: await readSecurity(ca, cert, key),
    timeoutMs: timeoutMsOf(given),
    login: await loginOf(given),
  };
}

export async function targetOptions(given: Arguments): Promise<ConnectionOptions> {
  if (!given.has('endpoints')) {
    throw new UsageError(
      '--from-etcd needs --endpoints with the etcd port of this store (etcd_port)',
    );
  }
  return {
    name: 'KVStore',
    remedy:
      'Check that --endpoints names the etcd port of an up-to-date KVStore, and your credentials',
    urls: urlsOf(given, 'endpoints'),
    security: await securityOf(given),
    timeoutMs: timeoutMsOf(given),
    token: tokenSource(given),
  };
}

function urlsOf(given: Arguments, option: string): readonly URL[] {
  return (given.text(option) ?? '').split(',').map((address) => {
    const url = URL.parse(address.includes('://') ? address : `http://${address.trim()}`);
    if (url !== null && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`) return url;
    throw new UsageError(
      `--${option} takes addresses such as https://HOST:2379, without a user or a path`,
    );
  });
}

async function loginOf(given: Arguments): Promise<ConnectionOptions['login']> {
  const name = given.text('etcd-user');
  const file = given.text('etcd-password-file');
  if (name === undefined && file === undefined) return undefined;
  if (name === undefined || file === undefined) {
    throw new UsageError('--etcd-user and --etcd-password-file must be used together');
  }
  return { name, password: await readText(file, 'the password', decodeLine) };
}

function timeoutMsOf(given: Arguments): number {
  return millisecondsOf(durationOf(given.text('timeout') ?? '1m'));
}
