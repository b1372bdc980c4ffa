/**
 * Sets up TLS on the public ports of a gateway from its configuration.
 *
 * An `Identity` is the content of the certificate, key and CA files. The files are polled, and all
 * listeners switch to a new identity without a restart. Refused handshakes are counted and logged.
 */
import { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import type { Config } from '@kvstore/config';
import { type GatewayThread, type Shutdown, StartError } from '@kvstore/lifecycle';
import { type EventLog, rarely } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import { CertificatesInUse, lostNames } from '@kvstore/outbound';
import { reloadCertificatesOnChange, type HealthRegistry } from '@kvstore/process';
import type { RequestAudit } from '@kvstore/service';
import {
  type ClientAuth,
  type Identity,
  isSameIdentity,
  type Protocol,
  readIdentity,
  type Refusal,
  TlsListener,
  type TlsListenerOptions,
} from '@kvstore/tls';
import { recordCertificate } from './client-certificate.ts';
import { observeTls } from './tls-metrics.ts';

type TlsConfig = Pick<
  Config,
  'tlsEnabled' | 'tlsCertFile' | 'tlsKeyFile' | 'tlsCaFile' | 'tlsClientAuth' | 'tlsCipherSuites'
> &
  Partial<Pick<Config, 'host'>>;

interface Dependencies {
  readonly metrics: MetricRegistry;
  readonly health: HealthRegistry;
  readonly log: EventLog;
  readonly shutdown: Shutdown;
  readonly thread?: GatewayThread | undefined;
  /** The interval at which the certificate files are checked for changes. */
  readonly lookMs?: number;
  readonly audit?: RequestAudit | undefined;
}

const CLIENT_AUTH: Readonly<Record<Config['tlsClientAuth'], ClientAuth>> = {
  no_client_cert: 'none',
  verify_client_cert_if_given: 'given',
  require_and_verify_client_cert: 'required',
};

export class GatewayTls {
  readonly #config: TlsConfig;
  readonly #onRefused: (refusal: Refusal) => void;
  readonly #listeners: TlsListener[] = [];
  #identity: Identity;

  private constructor(
    config: TlsConfig,
    identity: Identity,
    { metrics, health, log, audit }: Dependencies,
  ) {
    this.#config = config;
    this.#identity = identity;
    const countRefusal = observeTls(metrics, () => this.#identity.validToMs);
    const reportRefusal = createRefusalReporter(log, countRefusal);
    this.#onRefused = (refusal) => {
      reportRefusal(refusal);
      const { cause, address } = refusal;
      if (cause === 'certificate' || cause === 'no-certificate')
        audit?.recordRefusedHandshake(address, cause);
    };
    health.addNote('certificate', () => {
      const report = CertificatesInUse.forLogger(log)
        .reports()
        .find(({ owner }) => owner === 'tls');
      return report?.warnings.join('; ') || undefined;
    });
  }

  /** Returns undefined if the ports have no TLS. Throws `StartError`. */
  static async open(config: TlsConfig, parts: Dependencies): Promise<GatewayTls | undefined> {
    const { tlsCertFile: certFile, tlsKeyFile: keyFile, tlsCaFile: caFile } = config;
    if (!isTlsEnabled(config)) {
      checkWithoutTls(config, parts.log);
      return undefined;
    }
    if (certFile === undefined || keyFile === undefined) {
      const missing = certFile === undefined ? 'cert_file' : 'key_file';
      throw new StartError(
        'CONFIGURATION',
        `tls has no ${missing}`,
        'Set both tls.cert_file and tls.key_file, or set tls.enabled to false.',
      );
    }
    if (caFile === undefined && config.tlsClientAuth !== 'no_client_cert') {
      throw new StartError(
        'CONFIGURATION',
        `tls.client_auth is ${config.tlsClientAuth}, and there is no ca_file`,
        'Set tls.ca_file to the certificate authority that signs the client certificates.',
      );
    }
    const loadIdentity = (): Promise<Identity> =>
      readIdentity({
        cert: { option: 'tls.cert_file', path: certFile },
        key: { option: 'tls.key_file', path: keyFile },
        ca: caFile === undefined ? undefined : { option: 'tls.ca_file', path: caFile },
      });
    const initialIdentity = await loadIdentity();
    const tls = new GatewayTls(config, initialIdentity, parts);
    const { log, shutdown, lookMs } = parts;
    // Poll the files, and switch all listeners to the new certificate when they change.
    // `mismatchOf` reports a new certificate that seems to have lost host names by mistake.
    reloadCertificatesOnChange({
      configSection: 'tls',
      certificatesOf: (identity) => identity,
      mismatchOf({ cert }) {
        const lostHostNames = lostNames(initialIdentity.cert, cert, config.host).join(', ');
        return lostHostNames === ''
          ? undefined
          : `the TLS certificate no longer names ${lostHostNames}`;
      },
      paths: [certFile, keyFile, ...(caFile === undefined ? [] : [caFile])],
      first: initialIdentity,
      read: loadIdentity,
      isSame: isSameIdentity,
      onChange: (identity) => tls.#replaceIdentity(identity),
      onAppliedByAllThreads: (identity) => {
        const until = new Date(identity.validToMs).toISOString();
        log.event('info', `the certificate has changed: it is valid until ${until}`, {});
      },
      unusable: 'the TLS files cannot be used: the current certificate stays in use',
      log,
      shutdown,
      lookMs,
      thread: parts.thread,
    });
    return tls;
  }

  /** Whether every client must present a trusted certificate. */
  get requiresClientCertificate(): boolean {
    return this.#config.tlsClientAuth === 'require_and_verify_client_cert';
  }

  /** Whether the current certificate is valid for the host name `name`. */
  covers(name: string): boolean {
    return new X509Certificate(this.#identity.cert).checkHost(name) !== undefined;
  }

  /**
   * `buildRefusal` builds the response for an HTTP/1.1 client whose certificate is missing or
   * refused.
   */
  createListener(
    protocols: readonly Protocol[],
    onSecure: (socket: TLSSocket, protocol: Protocol) => void,
    buildRefusal?: TlsListenerOptions['buildRefusalResponse'],
  ): TlsListener {
    const listener = new TlsListener({
      identity: this.#identity,
      clientAuth: CLIENT_AUTH[this.#config.tlsClientAuth],
      cipherSuites: this.#config.tlsCipherSuites,
      onSecure(socket, protocol) {
        recordCertificate(socket, socket.getPeerX509Certificate());
        onSecure(socket, protocol);
      },
      protocols,
      onRefused: this.#onRefused,
      ...(buildRefusal && { buildRefusalResponse: buildRefusal }),
    });
    this.#listeners.push(listener);
    return listener;
  }

  #replaceIdentity(identity: Identity): void {
    this.#identity = identity;
    for (const listener of this.#listeners) listener.replaceIdentity(identity);
  }
}

/**
 * Unless `tls.enabled` is set, any certificate file or client authentication setting enables TLS.
 * An incomplete configuration then fails at startup, instead of leaving the ports unencrypted.
 */
function isTlsEnabled(config: TlsConfig): boolean {
  const { tlsEnabled, tlsCertFile, tlsKeyFile, tlsCaFile, tlsClientAuth } = config;
  if (tlsEnabled !== undefined) return tlsEnabled === 'true';
  const hasFiles = [tlsCertFile, tlsKeyFile, tlsCaFile].some((path) => path !== undefined);
  return hasFiles || tlsClientAuth !== 'no_client_cert';
}

/**
 * Checks the settings that `tls.enabled: false` overrides. `ca_file` is not among them, because
 * joining a cluster also uses that file. Throws `StartError`.
 */
function checkWithoutTls(config: TlsConfig, log: EventLog): void {
  const { tlsCertFile, tlsKeyFile, tlsClientAuth } = config;
  if (tlsClientAuth !== 'no_client_cert') {
    throw new StartError(
      'CONFIGURATION',
      `tls.client_auth is ${tlsClientAuth}, but tls.enabled is false, so no certificate can be checked`,
      'Remove tls.enabled to check certificates, or remove tls.client_auth to serve clients without one.',
    );
  }
  if ((tlsCertFile ?? tlsKeyFile) === undefined) return;
  const unused = 'tls.cert_file and tls.key_file are not used';
  log.event('warn', `tls.enabled is false: the ports have no TLS, and ${unused}`, {});
}

/**
 * Counts every refusal, but throttles the log for each cause, because there may be thousands of
 * identical refusals per second.
 */
export function createRefusalReporter(
  log: EventLog,
  countRefusal: (cause: Refusal['cause']) => void,
): (refusal: Refusal) => void {
  const loggers = new Map<Refusal['cause'], (line: string) => void>();
  return ({ cause, detail, address = 'an unknown address' }) => {
    countRefusal(cause);
    const logRefusal = loggers.get(cause) ?? rarely((line: string) => log.event('warn', line, {}));
    loggers.set(cause, logRefusal);
    logRefusal(`a connection from ${address} was refused: ${detail}`);
  };
}
