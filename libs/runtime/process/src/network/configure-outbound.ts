/**
 * Applies the options of outgoing connections to this process, before it opens one or starts a
 * thread.
 *
 * Only `outbound_proxy` selects a proxy: variables such as `HTTPS_PROXY` are ignored, with a
 * warning. `NO_PROXY` is used, as the default of `outbound_no_proxy`.
 */
import { readFileSync } from 'node:fs';
import type { Config } from '@kvstore/config';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { FeatureOptions } from '@kvstore/options';
import { CertificatesInUse, parseNoProxy, setDialDefaults, setProxy } from '@kvstore/outbound';

const PROXY_VARIABLE = /^(https?|all|grpc)_proxy$/i;

export function configureOutbound<Values>(
  features: FeatureOptions<Values>,
  config: Config & Values,
  log: EventLog,
  env = process.env,
): void {
  setDialDefaults();
  const usesHttp = coreSendsHttp(config) || features.sendsHttp(config);
  if (usesHttp) monitorExtraAuthorities(env['NODE_EXTRA_CA_CERTS'], log);
  const {
    outboundProxy: url,
    outboundProxyUser: user,
    outboundProxyPassword: password = '',
  } = config;
  if (url === undefined) {
    if (usesHttp) warnOfUnusedVariable(config, log, env);
    return;
  }
  const noProxy = config.outboundNoProxy ?? noProxyOf(env, log);
  setProxy({ url, noProxy, login: user === undefined ? undefined : { user, password } });
}

/**
 * Registers the CAs of `NODE_EXTRA_CA_CERTS` for expiry monitoring. S3 and KMS rely on them, having
 * no `ca_file` option. The file is read once, because Node.js also reads it only at startup.
 */
function monitorExtraAuthorities(path: string | undefined, log: EventLog): void {
  if (!path) return;
  try {
    const files = { ca: readFileSync(path) };
    CertificatesInUse.forLogger(log).add('NODE_EXTRA_CA_CERTS', { current: () => files });
  } catch {
    // Node.js already warns if it cannot read the file.
  }
}

/**
 * Returns the entries of `NO_PROXY`. An invalid entry causes only a warning, because it may be
 * meant for another program that understands other forms.
 */
function noProxyOf(env: NodeJS.ProcessEnv, log: EventLog): readonly string[] {
  const entries = (env['no_proxy'] || env['NO_PROXY'])?.match(/[^\s,]+/g) ?? [];
  for (const entry of entries) {
    if (parseNoProxy(entry) !== undefined) continue;
    log.event(
      'warn',
      `"${entry}" in NO_PROXY is ignored: use a domain, an address or a CIDR range, there or in outbound_no_proxy`,
    );
  }
  // Invalid entries can stay in the list, because they never match a host.
  return entries;
}

function warnOfUnusedVariable(config: Config, log: EventLog, env: NodeJS.ProcessEnv): void {
  const name = Object.keys(env).find((each) => PROXY_VARIABLE.test(each) && env[each] !== '');
  if (name === undefined || config.outboundNoProxy?.includes('*')) return;
  log.event(
    'warn',
    `${name} is set but ignored: set outbound_proxy to use a proxy, or outbound_no_proxy to "*" to connect directly without this warning`,
  );
}

function coreSendsHttp(config: Config): boolean {
  return [
    config.auditDestinations?.find(({ type }) => type === 'webhook'),
    config.jwtIssuer,
    config.backupBucket,
    config.backupCopyBucket,
    config.encryptionKmsKey,
    config.encryptionVaultKey,
    config.encryptionPrevious?.find((key) => /^(kms|vault):/.test(key)),
    config.tracingEndpoint,
  ].some((each) => each !== undefined);
}
