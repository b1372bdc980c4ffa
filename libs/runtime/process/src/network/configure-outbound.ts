/** Applies the options of outgoing connections to this process, before it opens one or starts a thread. */
import { readFileSync } from 'node:fs';
import type { Config } from '@kvstore/config';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { CertificatesInUse, parseNoProxy, setDialDefaults, setProxy } from '@kvstore/outbound';

const PROXY_VARIABLE = /^(https?|all|grpc)_proxy$/i;

export function configureOutbound(config: Config, log: EventLog, env = process.env): void {
  setDialDefaults();
  if (sendsHttp(config)) listExtraAuthorities(env['NODE_EXTRA_CA_CERTS'], log);
  const {
    outboundProxy: url,
    outboundProxyUser: user,
    outboundProxyPassword: password = '',
  } = config;
  if (url === undefined) return warnOfUnusedVariable(config, log, env);
  const noProxy = config.outboundNoProxy ?? noProxyOf(env, log);
  setProxy({ url, noProxy, login: user === undefined ? undefined : { user, password } });
}

/** S3 and KMS have no `ca_file`, and rely on this file. Node.js reads it only at the start. */
function listExtraAuthorities(path: string | undefined, log: EventLog): void {
  if (!path) return;
  try {
    const files = { ca: readFileSync(path) };
    CertificatesInUse.of(log).add('NODE_EXTRA_CA_CERTS', { current: () => files });
  } catch {
    // Node.js warns of a file that it cannot read.
  }
}

/**
 * An invalid entry is only a warning, because other programs read the variable too, and understand
 * other forms.
 */
function noProxyOf(env: NodeJS.ProcessEnv, log: EventLog): readonly string[] {
  const entries = (env['no_proxy'] || env['NO_PROXY'])?.match(/[^\s,]+/g) ?? [];
  for (const entry of entries) {
    if (parseNoProxy(entry) !== undefined) continue;
    log.event(
      'warn',
      `"${entry}" of NO_PROXY is ignored: write a domain, an address or a CIDR range, there or in outbound_no_proxy`,
    );
  }
  return entries;
}

function warnOfUnusedVariable(config: Config, log: EventLog, env: NodeJS.ProcessEnv): void {
  const name = Object.keys(env).find((each) => PROXY_VARIABLE.test(each) && env[each] !== '');
  if (name === undefined || config.outboundNoProxy?.includes('*') || !sendsHttp(config)) return;
  log.event(
    'warn',
    `${name} is set and not used: set outbound_proxy to use a proxy, or outbound_no_proxy to "*" to connect directly without this warning`,
  );
}

function sendsHttp(config: Config): boolean {
  const destinations = [...(config.sinkDestinations ?? []), ...(config.auditDestinations ?? [])];
  return [
    destinations.find(({ type }) => type === 'webhook'),
    config.jwtIssuer,
    config.backupBucket,
    config.backupCopyBucket,
    config.encryptionKmsKey,
    config.encryptionVaultKey,
    config.encryptionPrevious?.find((key) => /^(kms|vault):/.test(key)),
    config.tracingEndpoint,
    config.follow,
    config.mirrorPeer,
  ].some((each) => each !== undefined);
}
