/**
 * TLS to the nats-servers, from the `nats_tls` options. Replaced files apply to new connections;
 * open ones stay.
 */
import type { NatsTls, ReadTls, TlsFaultCode } from '@kvstore/bus';
import type { Config } from '@kvstore/config';
import { type Shutdown, StartError } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { readAuthorities, readIdentity } from '@kvstore/tls';
import { followCertificates } from '../files/certificate-reload.ts';

type NatsTlsConfig = Pick<Config, 'natsTlsCaFile' | 'natsTlsCertFile' | 'natsTlsKeyFile'> &
  Partial<Pick<Config, 'peers'>>;

interface Parts {
  readonly log: EventLog;
  readonly shutdown: Shutdown;
  readonly lookMs?: number;
}

/** The remedy for each TLS failure. */
export const tlsRemedies: Readonly<Record<TlsFaultCode, string>> = {
  NO_TLS: 'Give the nats-server a certificate, or remove nats_tls.ca_file.',
  TLS_REQUIRED: 'Name the authority that has signed its certificate by nats_tls.ca_file.',
  SERVER_NOT_TRUSTED: 'Name the authority that has signed it by nats_tls.ca_file.',
  EXPIRED: 'Renew that certificate, or correct the clock of this machine.',
  OTHER_SERVER: 'Name the server in nats_url as its certificate does, or make another one.',
  CERTIFICATE_REQUIRED:
    'Name a certificate of this process and its key by nats_tls.cert_file and nats_tls.key_file.',
  CERTIFICATE_REFUSED:
    'Use one that has not expired, and that an authority of the nats-server has signed for clients.',
};

/** Returns undefined if TLS is off. Rejects with a `StartError` if the files cannot be used. */
export async function openNatsTls(
  {
    natsTlsCaFile: caFile,
    natsTlsCertFile: certFile,
    natsTlsKeyFile: keyFile,
    peers,
  }: NatsTlsConfig,
  { log, shutdown, lookMs }: Parts,
): Promise<ReadTls | undefined> {
  if (caFile === undefined && certFile === undefined && keyFile === undefined) return undefined;
  if (caFile === undefined) {
    const remedy =
      'Name the file with the authority that has signed the certificates of the nats-servers.';
    throw new StartError('CONFIGURATION', 'nats_tls has no ca_file', remedy);
  }
  if ((certFile === undefined) !== (keyFile === undefined)) {
    const missing = certFile === undefined ? 'cert_file' : 'key_file';
    const remedy = 'Name the files of the certificate and its key, or neither.';
    throw new StartError('CONFIGURATION', `nats_tls has no ${missing}`, remedy);
  }
  const ca = { option: 'nats_tls.ca_file', path: caFile };
  const own =
    certFile === undefined || keyFile === undefined
      ? undefined
      : {
          cert: { option: 'nats_tls.cert_file', path: certFile },
          key: { option: 'nats_tls.key_file', path: keyFile },
          ca: undefined,
        };
  const read = async (): Promise<NatsTls> => ({
    ca: await readAuthorities(ca),
    own: own && (await readIdentity(own)),
  });
  let current = await read();
  followCertificates({
    owner: 'nats_tls',
    sharesAuthorities: peers !== undefined,
    certificatesOf: (tls) => ({ ca: tls.ca, cert: tls.own?.cert }),
    paths: [caFile, certFile, keyFile].filter((path) => path !== undefined),
    first: current,
    read,
    isSame,
    onChange: (next) => {
      current = next;
      log.event('info', 'the files of nats_tls have changed: they apply to new connections', {});
    },
    unusable: 'the files of nats_tls cannot be used: the previous ones stay in use',
    log,
    shutdown,
    lookMs,
  });
  return () => current;
}

function isSame(one: NatsTls, other: NatsTls): boolean {
  return (
    one.ca === other.ca && one.own?.cert === other.own?.cert && one.own?.key === other.own?.key
  );
}
