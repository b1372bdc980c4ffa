/**
 * TLS to the nats-servers, from the `nats_tls` options. Direct links between processes use the same
 * certificates. Replaced files apply to new connections; open ones stay.
 */
import type { NatsTls, ReadTls, TlsFaultCode } from '@kvstore/bus';
import type { Config } from '@kvstore/config';
import { type Shutdown, StartError } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { readAuthorities, readIdentity } from '@kvstore/tls';
import { reloadCertificatesOnChange } from '../files/certificate-reload.ts';

type NatsTlsConfig = Pick<Config, 'natsTlsCaFile' | 'natsTlsCertFile' | 'natsTlsKeyFile'> &
  Partial<Pick<Config, 'peers'>>;

interface Dependencies {
  readonly log: EventLog;
  readonly shutdown: Shutdown;
  /** How often the files are polled for changes. */
  readonly lookMs?: number;
}

/** The remedy for each TLS failure. */
export const tlsRemedies: Readonly<Record<TlsFaultCode, string>> = {
  NO_TLS: 'Give the nats-server a certificate, or remove nats_tls.ca_file.',
  TLS_REQUIRED: "Set nats_tls.ca_file to the CA that signed the server's certificate.",
  SERVER_NOT_TRUSTED: "Set nats_tls.ca_file to the CA that signed the server's certificate.",
  EXPIRED: 'Renew that certificate, or correct the clock of this machine.',
  OTHER_SERVER:
    "Use a host name in nats_url that matches the server's certificate, or issue a new certificate.",
  CERTIFICATE_REQUIRED:
    'Set nats_tls.cert_file and nats_tls.key_file to a client certificate and its key.',
  CERTIFICATE_REFUSED:
    'Use an unexpired client certificate, signed by a CA that the nats-server trusts.',
};

/** Returns undefined if TLS is off. Rejects with a `StartError` if the files cannot be used. */
export async function openNatsTls(
  {
    natsTlsCaFile: caFile,
    natsTlsCertFile: certFile,
    natsTlsKeyFile: keyFile,
    peers,
  }: NatsTlsConfig,
  { log, shutdown, lookMs }: Dependencies,
): Promise<ReadTls | undefined> {
  if (caFile === undefined && certFile === undefined && keyFile === undefined) return undefined;
  if (caFile === undefined) {
    const remedy =
      'Set nats_tls.ca_file to the CA that signed the certificates of the nats-servers.';
    throw new StartError('CONFIGURATION', 'nats_tls has no ca_file', remedy);
  }
  if ((certFile === undefined) !== (keyFile === undefined)) {
    const missing = certFile === undefined ? 'cert_file' : 'key_file';
    const remedy = 'Set both cert_file and key_file, or neither.';
    throw new StartError('CONFIGURATION', `nats_tls has no ${missing}`, remedy);
  }
  const ca = { option: 'nats_tls.ca_file', path: caFile };
  const clientIdentityFiles =
    certFile === undefined || keyFile === undefined
      ? undefined
      : {
          cert: { option: 'nats_tls.cert_file', path: certFile },
          key: { option: 'nats_tls.key_file', path: keyFile },
          ca: undefined,
        };
  const read = async (): Promise<NatsTls> => ({
    ca: await readAuthorities(ca),
    own: clientIdentityFiles && (await readIdentity(clientIdentityFiles)),
  });
  let current = await read();
  reloadCertificatesOnChange({
    configSection: 'nats_tls',
    // With `peers`, nodes link directly, and verify each other's certificates against the same CAs.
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
