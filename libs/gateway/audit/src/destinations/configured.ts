/**
 * Creates the destinations listed in `audit.destinations`. Reads their certificates, but opens no
 * connections.
 */
import { isIP } from 'node:net';
import { format, parse, resolve } from 'node:path';
import { type ConfigSources, Fields, TLS_FIELDS } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';
import {
  refusedAddress,
  refusedIp,
  reloadingTlsFiles,
  type ReloadLog,
  targetOf,
} from '@kvstore/outbound';
import { manualPage } from '@kvstore/std';
import { BATCH_ENTRIES_MAX, type Destination } from './destination.ts';
import { FileDestination } from './file.ts';
import { SyslogDestination } from './syslog.ts';
import { WebhookDestination } from './webhook.ts';

export interface ConfiguredDestination {
  /**
   * The name in records and metrics: the destination's type, plus a number for all but the first of
   * that type.
   */
  readonly name: string;
  readonly destination: Destination;
  readonly queueBytesMax: number;
}

export interface DestinationContext extends Pick<ConfigSources, 'env' | 'exists'> {
  readonly gateway: string;
  /** False if other gateways may share this configuration and disk. */
  readonly isAlone: boolean;
  readonly log: ReloadLog;
}

type Mapping = Readonly<Record<string, unknown>>;

const DESTINATIONS_MAX = 8;
const TYPES = {
  file: { fields: ['path', 'max_size', 'max_files'], make: fileDestination },
  syslog: { fields: ['address', 'facility', 'severity', ...TLS_FIELDS], make: syslogDestination },
  webhook: {
    fields: ['url', 'headers', 'max_batch_events', ...TLS_FIELDS],
    make: webhookDestination,
  },
};
/** Syslog facilities, indexed by their numbers in RFC 5424, section 6.2.1. */
const FACILITIES = [
  ...'kern user mail daemon auth syslog lpr news uucp cron authpriv ftp'.split(' '),
  ...'ntp audit alert clock local0 local1 local2 local3 local4 local5 local6 local7'.split(' '),
];
const SEVERITIES = 'emerg alert crit err warning notice info debug'.split(' ');

/** Throws `StartError`, whose message never includes headers or URLs, as they may hold secrets. */
export function configuredDestinations(
  list: readonly Mapping[],
  context: DestinationContext,
): readonly ConfiguredDestination[] {
  if (list.length === 0 || list.length > DESTINATIONS_MAX) {
    throw new StartError(
      'CONFIGURATION',
      `audit.destinations has ${list.length} entries`,
      `List 1 to ${DESTINATIONS_MAX}, or set audit.enabled to false.`,
    );
  }
  return list.map((mapping, index) => {
    const origin = `entry ${index + 1} of audit.destinations`;
    const fields = new Fields(mapping, origin, manualPage('reference/audit'), context);
    const type = fields.choice('type', ['file', 'syslog', 'webhook']);
    fields.allowOnly(['type', 'format', 'queue_size', ...TYPES[type].fields]);
    // JSON is the only format, so this field is only validated.
    fields.choice('format', ['json'], 'json');
    const earlierOfType = list.slice(0, index).filter((other) => other['type'] === type).length;
    return {
      name: earlierOfType === 0 ? type : `${type}-${earlierOfType + 1}`,
      destination: TYPES[type].make(fields, context),
      queueBytesMax: fields.size('queue_size', '8MB'),
    };
  });
}

function fileDestination(fields: Fields, { gateway, isAlone }: DestinationContext): Destination {
  const given = fields.path('path');
  if (given.endsWith('/')) fields.refuse('path is a folder: add the name of a file');
  const { dir, name, ext } = parse(given);
  // Gateways must not share a file. Where they could, the gateway's name is added to the file name.
  const isExclusive = isAlone || given.includes('{gateway}');
  const path = isExclusive ? given : format({ dir, name: `${name}.{gateway}`, ext });
  return new FileDestination({
    path: resolve(path.replaceAll('{gateway}', gateway)),
    bytesMax: fields.size('max_size', '100MB'),
    filesMax: fields.count('max_files', 9_999, 10),
  });
}

function syslogDestination(fields: Fields, { log }: DestinationContext): Destination {
  const address = fields.text('address', 'tcp://127.0.0.1:514');
  const target = /^(udp|tcp|tls):\/\/[^/?#@]+\/?$/.test(address) ? targetOf(address) : undefined;
  if (target === undefined || target.port === '0') {
    return fields.refuse(
      'address must look like udp://host:514, tcp://host:514 or tls://host:6514',
    );
  }
  const refusal = isIP(target.host) === 0 ? undefined : refusedIp(target.host);
  if (refusal !== undefined) fields.refuse(`address ${refusal}`);
  const numberOf = (field: string, names: readonly string[], fallback: string): number => {
    const given = fields.text(field, fallback);
    const number = names.indexOf(given.toLowerCase().replace(/^log_/, ''));
    const known = names.map((name) => `LOG_${name.toUpperCase()}`).join(', ');
    return number === -1 ? fields.refuse(`${field} is not one of ${known}`) : number;
  };
  const transport = target.scheme as 'udp' | 'tcp' | 'tls';
  return new SyslogDestination({
    transport,
    host: target.host,
    port: Number(target.port || (transport === 'tls' ? 6514 : 514)),
    priority:
      numberOf('facility', FACILITIES, 'auth') * 8 + numberOf('severity', SEVERITIES, 'info'),
    tls: reloadingTlsFiles(
      (read) => fields.tlsFiles(transport === 'tls', read),
      fields.origin,
      log,
    ),
  });
}

function webhookDestination(fields: Fields, { log }: DestinationContext): Destination {
  const address = fields.text('url');
  const refusal = refusedAddress(address, ['https', 'http']);
  if (refusal !== undefined) fields.refuse(`url ${refusal}`);
  const url = new URL(address);
  const headers = fields.headers('headers');
  const tls = reloadingTlsFiles(
    (read) => fields.tlsFiles(url.protocol === 'https:', read),
    fields.origin,
    log,
  );
  const batchEntriesMax = fields.count('max_batch_events', BATCH_ENTRIES_MAX);
  return new WebhookDestination({ url, headers, tls, batchEntriesMax });
}
