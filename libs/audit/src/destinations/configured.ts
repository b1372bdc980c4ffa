/** Makes the destinations of `audit.destinations`. It reads their certificates, and connects to nothing. */
import { readFileSync } from 'node:fs';
import { validateHeaderName, validateHeaderValue } from 'node:http';
import { isIP } from 'node:net';
import { format, parse, resolve } from 'node:path';
import { createSecureContext } from 'node:tls';
import { type ConfigSources, parseByteSize, pathValue } from '@kvstore/config';
import { refusedAddress, refusedResolved, targetOf } from '@kvstore/identity';
import { errorCode, StartError } from '@kvstore/lifecycle';
import { nearestName } from '@kvstore/std';
import type { Destination, TlsFiles } from './destination.ts';
import { FileDestination } from './file.ts';
import { SyslogDestination } from './syslog.ts';
import { WebhookDestination } from './webhook.ts';

export interface Configured {
  /** In records and metrics: its type, with a number from the second of that type on. */
  readonly name: string;
  readonly destination: Destination;
  readonly queueBytesMax: number;
}

export interface Surroundings extends Pick<ConfigSources, 'env' | 'exists'> {
  readonly gateway: string;
  /** False: other gateways may have the same configuration and the same disk. */
  readonly isAlone: boolean;
}

type Mapping = Readonly<Record<string, unknown>>;

const DESTINATIONS_MAX = 8;
const SIZE_MIN = 64 * 1024;
const TLS_FIELDS = ['ca_file', 'cert_file', 'key_file'];
const TYPES = {
  file: { fields: ['path', 'max_size', 'max_files'], make: file },
  syslog: { fields: ['address', 'facility', 'severity', ...TLS_FIELDS], make: syslog },
  webhook: { fields: ['url', 'headers', ...TLS_FIELDS], make: webhook },
};
/** By their numbers in RFC 5424, section 6.2.1. */
const FACILITIES = [
  ...'kern user mail daemon auth syslog lpr news uucp cron authpriv ftp'.split(' '),
  ...'ntp audit alert clock local0 local1 local2 local3 local4 local5 local6 local7'.split(' '),
];
const SEVERITIES = 'emerg alert crit err warning notice info debug'.split(' ');

/** Throws `StartError`, whose message has no header and no URL. */
export function configuredDestinations(
  list: readonly Mapping[],
  surroundings: Surroundings,
): readonly Configured[] {
  if (list.length === 0 || list.length > DESTINATIONS_MAX) {
    throw new StartError(
      'CONFIGURATION',
      `audit.destinations has ${list.length} entries`,
      `Name 1 to ${DESTINATIONS_MAX}, or set audit.enabled to false.`,
    );
  }
  return list.map((mapping, index) => {
    const fields = new Fields(mapping, `entry ${index + 1} of audit.destinations`, surroundings);
    const type = fields.choice('type', ['file', 'syslog', 'webhook']);
    fields.allowOnly(['type', 'format', 'queue_size', ...TYPES[type].fields]);
    fields.choice('format', ['json'], 'json');
    const before = list.slice(0, index).filter((other) => other['type'] === type).length;
    return {
      name: before === 0 ? type : `${type}-${before + 1}`,
      destination: TYPES[type].make(fields, surroundings),
      queueBytesMax: fields.size('queue_size', '8MB'),
    };
  });
}

function file(fields: Fields, { gateway, isAlone }: Surroundings): Destination {
  const given = fields.path('path');
  if (given.endsWith('/')) fields.refuse('path is a folder: add the name of a file');
  const { dir, name, ext } = parse(given);
  const isOwn = isAlone || given.includes('{gateway}');
  const path = isOwn ? given : format({ dir, name: `${name}.{gateway}`, ext });
  const files = fields.text('max_files', '10');
  if (!/^[1-9]\d{0,3}$/.test(files)) fields.refuse('max_files is not an integer of 1..9999');
  return new FileDestination({
    path: resolve(path.replaceAll('{gateway}', gateway)),
    bytesMax: fields.size('max_size', '100MB'),
    filesMax: Number(files),
  });
}

function syslog(fields: Fields): Destination {
  const address = fields.text('address', 'udp://127.0.0.1:514');
  const target = /^(udp|tcp|tls):\/\/[^/?#@]+\/?$/.test(address) ? targetOf(address) : undefined;
  if (target === undefined || target.port === '0') {
    return fields.refuse('address is not like udp://host:514, tcp://host:514 or tls://host:6514');
  }
  const refusal = isIP(target.host) === 0 ? undefined : refusedResolved(target.host);
  if (refusal !== undefined) fields.refuse(`address ${refusal}`);
  const numberOf = (field: string, names: readonly string[], unset: string): number => {
    const given = fields.text(field, unset);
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
    tls: tlsFiles(fields, transport === 'tls'),
  });
}

function webhook(fields: Fields): Destination {
  const address = fields.text('url');
  const refusal = refusedAddress(address, ['https', 'http']);
  if (refusal !== undefined) fields.refuse(`url ${refusal}`);
  const given = fields.mapping('headers');
  const headers = given.names.map((name) => {
    const value = given.text(name);
    try {
      validateHeaderName(name);
      validateHeaderValue(name, value);
    } catch {
      given.refuse(`${JSON.stringify(name)} has a character that HTTP does not allow there`);
    }
    if (/^(content-length|transfer-encoding)$/i.test(name)) given.refuse(`${name} cannot be set`);
    return [name.toLowerCase(), value] as const;
  });
  const url = new URL(address);
  const tls = tlsFiles(fields, url.protocol === 'https:');
  return new WebhookDestination({ url, headers: Object.fromEntries(headers), tls });
}

function tlsFiles(fields: Fields, hasTls: boolean): TlsFiles {
  const [ca, cert, key] = TLS_FIELDS.map((field) => {
    if (!fields.names.includes(field)) return undefined;
    if (!hasTls) fields.refuse(`${field} has no effect, because the address has no TLS`);
    const path = fields.path(field);
    let pem: Buffer;
    try {
      pem = readFileSync(path);
    } catch (error) {
      return fields.refuse(`${field} ${path} cannot be read (${errorCode(error)})`);
    }
    return pem.includes('-----BEGIN ') ? pem : fields.refuse(`${field} ${path} is not in PEM`);
  });
  if ((cert === undefined) !== (key === undefined)) {
    fields.refuse('cert_file and key_file are needed together');
  }
  try {
    if (cert !== undefined) createSecureContext({ cert, key });
  } catch (error) {
    fields.refuse(`cert_file and key_file cannot be used (${errorCode(error)})`);
  }
  return { ca, cert, key };
}

/** A mapping of the configuration. `${NAME}` in its values is the environment variable. */
class Fields {
  readonly names: readonly string[];
  readonly #values: Mapping;
  readonly #origin: string;
  readonly #sources: Surroundings;

  constructor(values: Mapping, origin: string, sources: Surroundings) {
    this.names = Object.keys(values);
    this.#values = values;
    this.#origin = origin;
    this.#sources = sources;
  }

  refuse(cause: string, remedy = 'See docs/audit.md for its fields.'): never {
    throw new StartError('CONFIGURATION', `${this.#origin}: ${cause}`, remedy);
  }

  allowOnly(known: readonly string[]): void {
    const unknown = this.names.find((name) => !known.includes(name));
    if (unknown === undefined) return;
    const nearest = nearestName(unknown, known);
    const remedy = nearest ? `The nearest is ${nearest}.` : `It has ${known.join(', ')}.`;
    this.refuse(`there is no field ${JSON.stringify(unknown)}`, remedy);
  }

  text(field: string, unset?: string): string {
    const value = this.names.includes(field) ? this.#values[field] : unset;
    if (value === undefined) return this.refuse(`${field} is missing`);
    if (typeof value === 'number') return String(value);
    if (typeof value !== 'string' || value === '') return this.refuse(`${field} needs some text`);
    return value.replaceAll(/\$\{(\w+)\}/g, (_, variable: string) => {
      const cause = `${field} needs the environment variable ${variable}, which is not set`;
      return this.#sources.env[variable] || this.refuse(cause, 'Set it for every gateway.');
    });
  }

  choice<const T extends string>(field: string, choices: readonly T[], unset?: T): T {
    const given = this.names.includes(field) ? this.#values[field] : unset;
    const found = choices.find((choice) => choice === given);
    return found ?? this.refuse(`${field} must be ${choices.join(' or ')}`);
  }

  size(field: string, unset: string): number {
    const bytes = parseByteSize(this.text(field, unset)) ?? 0;
    return bytes >= SIZE_MIN ? bytes : this.refuse(`${field} is not a size from 64KB, as ${unset}`);
  }

  path(field: string): string {
    const path = pathValue(this.text(field), field, this.#sources);
    return typeof path === 'string' ? path : this.refuse(path.message, path.remedy);
  }

  mapping(field: string): Fields {
    const value = this.#values[field] ?? {};
    if (typeof value !== 'object' || Array.isArray(value)) this.refuse(`${field} is not a mapping`);
    return new Fields(value as Mapping, `${field} of ${this.#origin}`, this.#sources);
  }
}
