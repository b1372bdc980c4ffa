/**
 * Lists the unencrypted network traffic of a process, for its log and status. Loopback traffic is
 * ignored.
 */
import type { NatsBus } from '@kvstore/bus';
import type { Config } from '@kvstore/config';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { isLoopback, withoutBrackets } from '@kvstore/std';

export interface PlainTraffic {
  readonly what: string;
  /** Undefined if the traffic contains no keys, values or credentials. */
  readonly remedy: string | undefined;
}

export function plainGatewayTraffic({ host }: Config, hasTls: boolean): readonly PlainTraffic[] {
  return isLoopback(host)
    ? []
    : [
        ...(hasTls ? [] : [{ what: `REST, GraphQL and gRPC at ${host}`, remedy: 'set tls' }]),
        { what: `metrics at ${host}`, remedy: undefined },
      ];
}

export function plainAuditTraffic(destinations: readonly string[]): readonly PlainTraffic[] {
  return destinations.map((destination) => ({
    what: `audit records to ${destination}`,
    remedy: 'use a tls:// address',
  }));
}

export function plainBackupTraffic(config: Config, env = process.env): readonly PlainTraffic[] {
  // With a backup key, backups are encrypted before they are sent.
  if (config.backupKey !== undefined) return [];
  const trafficTo = (
    what: string,
    bucket?: string,
    endpoint = env['AWS_ENDPOINT_URL_S3'] || env['AWS_ENDPOINT_URL'],
  ) => (bucket === undefined ? [] : plainHttpTraffic(what, endpoint));
  return [
    ...trafficTo('backups', config.backupBucket, config.backupEndpoint),
    ...trafficTo('copies of backups', config.backupCopyBucket, config.backupCopyEndpoint),
  ];
}

export function plainNatsTraffic(
  servers: readonly string[],
  bus: NatsBus,
): readonly PlainTraffic[] {
  const { tls_required: isRequired, tls_available: isOffered } = bus.connection.info ?? {};
  // The bus uses TLS whenever the server requires or offers it.
  const remote = isRequired === true || isOffered === true ? [] : servers.flatMap(remoteAddress);
  return remote.length === 0
    ? []
    : [{ what: `NATS at ${remote.join(', ')}`, remedy: 'set nats_tls' }];
}

export function logPlainTraffic(log: EventLog, traffic: readonly PlainTraffic[]): void {
  for (const { what, remedy } of traffic) {
    if (remedy === undefined) log.event('info', `not encrypted on the network: ${what}`);
    else log.event('warn', `not encrypted on the network: ${what}`, { remedy });
  }
}

export function plainHttpTraffic(what: string, url: string | undefined): readonly PlainTraffic[] {
  if (url === undefined || !/^http:/i.test(url)) return [];
  return remoteAddress(url).map((address) => ({
    what: `${what} to ${address}`,
    remedy: 'use an https address',
  }));
}

/** Returns the URL's host and port, without credentials. Empty for an address of this machine. */
function remoteAddress(url: string): readonly string[] {
  const parsed = URL.parse(url);
  return parsed === null || isLoopback(withoutBrackets(parsed.hostname)) ? [] : [parsed.host];
}
