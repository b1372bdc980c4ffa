/**
 * The types an option can have: how its value is read and validated, and how the reference manual
 * describes it. A number or boolean from YAML is converted to text before it is parsed.
 */
import { isIP } from 'node:net';
import { isNodeId, parseDuration, parseHostPort } from '@kvstore/std';
import { parseByteSize } from './units.ts';
import { HOST_EXPECTED, hostValue } from './host-value.ts';

export interface OptionType<T> {
  /** The type's name in the reference manual, e.g. `port` or `size`. */
  readonly label: string;
  readonly read: (given: unknown) => T | Invalid;
}

/** What `read` returns for a value that is not of the type. */
export class Invalid {
  readonly reason: string;

  constructor(reason: string) {
    this.reason = reason;
  }
}

/**
 * Defines a type for a single value. `parse` returns undefined for invalid text, and `expected`
 * completes the error message "expected …".
 */
export function optionType<T>(
  label: string,
  expected: string,
  parse: (text: string) => T | undefined,
): OptionType<T> {
  const read = (given: unknown): T | Invalid => {
    // The message mentions `~`, because users write `data_dir: ~` to mean the home folder.
    if (given === null)
      return new Invalid('it is empty: YAML reads a missing value or an unquoted ~ as null');
    if (!isScalar(given)) return new Invalid('expected one value');
    return parse(String(given)) ?? new Invalid(`expected ${expected}`);
  };
  return { label, read };
}

function isScalar(given: unknown): given is string | number | boolean {
  return typeof given === 'string' || typeof given === 'boolean' || Number.isFinite(given);
}

/** Accepts a comma-separated string or a YAML list. */
export function listType(
  label: string,
  expected: string,
  parse: (items: readonly string[]) => readonly string[] | undefined,
): OptionType<readonly string[]> {
  const commaSeparatedType = optionType(label, expected, (value) =>
    parse(value.split(',').map((each) => each.trim())),
  );
  const joinIfList = (value: unknown): unknown =>
    Array.isArray(value) && value.every((each) => typeof each === 'string')
      ? value.join(',')
      : value;
  return { label, read: (given) => commaSeparatedType.read(joinIfList(given)) };
}

export function text(label: string): OptionType<string> {
  return optionType(label, 'some text', (value) => (value.trim() === '' ? undefined : value));
}

export function texts(label: string): OptionType<readonly string[]> {
  return listType(`${label},…`, `at least one ${label}, comma-separated`, (list) =>
    list.includes('') ? undefined : list,
  );
}

/** For texts that may contain commas: one text, or a list in YAML or JSON. */
export function textOrList(label: string): OptionType<readonly string[]> {
  const item = text(label);
  const read = (given: unknown): readonly string[] | Invalid => {
    const isJson = typeof given === 'string' && given.startsWith('[');
    const list = isJson ? parseJsonOrKeepText(given) : [given].flat();
    if (!Array.isArray(list) || list.length === 0)
      return new Invalid(`expected one ${label}, or a list such as ["a", "b"]`);
    const items = list.map((each) => item.read(each));
    return items.find((each) => each instanceof Invalid) ?? (items as string[]);
  };
  return { label: `${label}|list`, read };
}

/** A list of mappings in YAML, or the same as JSON. */
export const mappingList: OptionType<readonly Readonly<Record<string, unknown>>[]> = {
  label: 'list',
  read: (given) => {
    const list = typeof given === 'string' ? parseJsonOrKeepText(given) : given;
    return Array.isArray(list) && list.every(isMapping)
      ? list
      : new Invalid('expected a list of mappings');
  },
};

function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return Object.prototype.toString.call(value) === '[object Object]';
}

function parseJsonOrKeepText(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** A file path. The configuration loader, not this type, expands `~` to the home folder. */
export const path = text('path');

export const host = optionType('address', HOST_EXPECTED, hostValue);

export function integer(label: string, min: number, max: number): OptionType<number> {
  return optionType(label, `an integer in ${min}..${max}`, (value) => {
    const number = /^\d{1,16}$/.test(value) ? Number(value) : NaN;
    return number >= min && number <= max ? number : undefined;
  });
}

export const fraction = optionType('number', 'a number from 0 to 1, such as 0.1', (value) => {
  const number = /^(0|1|[01]?[.]\d{1,9})$/.test(value) ? Number(value) : NaN;
  return number <= 1 ? number : undefined;
});

/** 0 asks the operating system for a free port. */
export const port = integer('port', 0, 65_535);

export function byteSize(min: number, max: number): OptionType<number> {
  const expectedText = `a size from ${sizeText(min)} to ${sizeText(max)}`;
  return optionType('size', expectedText, (value) => {
    const bytes = parseByteSize(value);
    return bytes !== undefined && bytes >= min && bytes <= max ? bytes : undefined;
  });
}

/** A duration, parsed to milliseconds. */
export const duration = optionType('duration', 'a duration such as 250ms or 2s', parseDuration);

/** A duration of at least one second, parsed to milliseconds. */
export const durationFromOneSecond = optionType(
  'duration',
  'a duration of at least 1s, such as 12h',
  (value) => {
    const ms = parseDuration(value);
    return ms !== undefined && ms >= 1_000 ? ms : undefined;
  },
);

export const masterKeys = listType(
  'key,…',
  'key files, vault:KEY or kms:KEY, comma-separated',
  (list) => (list.includes('') ? undefined : list),
);

export function oneOf<const T extends string>(choices: readonly T[]): OptionType<T> {
  return optionType(choices.join('|'), `one of ${choices.join(', ')}`, (value) =>
    choices.find((choice) => choice === value),
  );
}

/**
 * The type of an option that exists for compatibility with other products, and must be true here.
 * `reason` explains why, and what to do instead.
 */
export function alwaysTrue(reason: string): OptionType<true> {
  return optionType('true', `true: ${reason}`, (value) => (value === 'true' ? true : undefined));
}

/**
 * The name of a cluster or a node. Its characters are restricted, because it becomes part of file
 * names and bus subjects.
 */
export const name = optionType('name', 'a name matching [a-z0-9][a-z0-9-]{0,31}', (value) =>
  isNodeId(value) ? (value as string) : undefined,
);

const NAMES_MAX = 31;

/** A list of distinct names. */
export const names = listType(
  'name,…',
  `1..${NAMES_MAX} distinct names matching [a-z0-9][a-z0-9-]{0,31}, comma-separated`,
  (list) => {
    const valid = list.every(isNodeId) && list.length <= NAMES_MAX;
    return valid && new Set(list).size === list.length ? list : undefined;
  },
);

/** `node-1=10.0.0.1:4300`, each name once. */
export const peers = listType(
  'name=host:port,…',
  'nodes as node-1=10.0.0.1:4300, comma-separated, each once',
  (list) => {
    const parts = list.map((each) => each.split('='));
    const valid = parts.every(
      ([name = '', endpoint = '', ...more]) =>
        isNodeId(name) && parseHostPort(endpoint) !== undefined && more.length === 0,
    );
    const isDistinct = new Set(parts.map(([name]) => name)).size === list.length;
    return valid && isDistinct && list.length <= NAMES_MAX ? list : undefined;
  },
);

/** Gateways of one store, all with TLS or all without. */
export const gatewayUrls = listType(
  'url,…',
  'addresses of gateways like https://10.0.0.1:8080, comma-separated, with the same scheme',
  (list) => {
    const urls = list.map(gatewayOrigin);
    const schemes = new Set(urls.map((url) => url?.split(':')[0]));
    return schemes.size === 1 && !schemes.has(undefined) ? (urls as readonly string[]) : undefined;
  },
);

function gatewayOrigin(value: string): string | undefined {
  if (!/^https?:\/\/[^/?#@\\]+\/?$/i.test(value) || !URL.canParse(value)) return undefined;
  return new URL(value).origin;
}

export const namespace = optionType(
  'namespace',
  'a name matching [a-z0-9][a-z0-9._-]{0,62}',
  (value) => (/^[a-z0-9][a-z0-9._-]{0,62}$/.test(value) ? value : undefined),
);

export const keyPrefix = optionType(
  'prefix',
  'a literal key prefix of at most 1024 bytes, without * or ${claim}',
  (value) =>
    value !== '' && Buffer.byteLength(value) <= 1024 && !/\*|\$\{/.test(value) ? value : undefined,
);

/** The URL of an OTLP receiver. A user and password are refused, because they would end up in logs. */
export const receiverUrl = optionType(
  'url',
  'an address like http://127.0.0.1:4318, without user and password',
  (value) => (/^https?:\/\/[^/@]+(\/|$)/i.test(value) && URL.canParse(value) ? value : undefined),
);

/** One or more `nats://host:port` URLs. Credentials are refused, because they would end up in logs. */
export const natsUrls = listType(
  'url,…',
  'addresses like nats://127.0.0.1:4222 or nats://[::1]:4222, comma-separated, without user and password',
  (list) => (list.every(isNatsUrl) ? list : undefined),
);

function isNatsUrl(value: string): boolean {
  if (!URL.canParse(value)) return false;
  const url = new URL(value);
  const hasNoCredentialsOrPath =
    url.username === '' && url.password === '' && /^\/?$/.test(url.pathname);
  return (
    url.protocol === 'nats:' && url.hostname !== '' && hasNoCredentialsOrPath && url.search === ''
  );
}

/** Origins of pages as browsers send them, or `*`. */
export const origins = listType(
  'origin,…',
  'origins like http://127.0.0.1:3000 or https://*.example.com, comma-separated, without a path; or *',
  (items) => {
    const list = items.map(originOf);
    return list.includes(undefined) ? undefined : (list as string[]);
  },
);

function originOf(value: string): string | undefined {
  if (value === '*') return value;
  if (!/^[a-z][a-z0-9+.-]*:\/\/[^/?#@\\]+\/?$/i.test(value) || !URL.canParse(value))
    return undefined;
  const { protocol, host } = new URL(value);
  // Strip a permitted wildcard, as in `*.example.com` or `*.localhost`. Any `*` that remains, as in
  // `*.com`, makes the origin invalid.
  const domain = host.replace(/^\*\.(?=[^.]+\.[^.:]|localhost(:|$))/, '');
  return /[*\s]/.test(domain) ? undefined : `${protocol}//${host}`;
}

/** Host names. A wildcard must be followed by at least two labels, so `*.com` is refused. */
export const hostNames = listType(
  'name,…',
  'names like kv.example.com or *.example.com, comma-separated, without a scheme or a port',
  (list) => (list.every((each) => HOST_NAME.test(each)) ? list : undefined),
);

const HOST_NAME = /^(\*\.[\w-]+\.)?[\w-]+(\.[\w-]+)*\.?$/;

/** Addresses, or ranges in CIDR notation. */
export const networks = listType(
  'network,…',
  'IP addresses or ranges like 10.0.0.0/8, comma-separated; no names, and not /0, which would trust every client',
  (list) => (list.every(isNetwork) ? list : undefined),
);

function isNetwork(value: string): boolean {
  const [, address = '', prefixLength] = /^([\da-f:.]+)(?:\/([1-9]\d*))?$/i.exec(value) ?? [];
  const family = isIP(address);
  if (family === 0) return false;
  return prefixLength === undefined || Number(prefixLength) <= (family === 4 ? 32 : 128);
}

const PROXY_HEADERS = ['x-forwarded-for', 'x-forwarded-client-cert'] as const;

export const proxyHeaders = listType(
  'header,…',
  `one or more of ${PROXY_HEADERS.join(', ')}`,
  (list) => {
    const names = list.map((each) => each.toLowerCase());
    return names.every((each) => PROXY_HEADERS.some((known) => known === each)) ? names : undefined;
  },
) as OptionType<readonly (typeof PROXY_HEADERS)[number][]>;

/** The TLS 1.3 cipher suites that every OpenSSL has, the fastest first. */
export const CIPHER_SUITES = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
] as const;

export const cipherSuites = listType(
  'suite,…',
  `one or more of ${CIPHER_SUITES.join(', ')}`,
  (list) =>
    list.every((each) => CIPHER_SUITES.some((known) => known === each)) ? list : undefined,
);

const AUDIT_EVENTS = [
  'authentication_failure',
  'authorization_failure',
  'admin_operations',
  'data_access',
] as const;

export const auditEvents = listType(
  'event,…',
  `one or more of ${AUDIT_EVENTS.join(', ')}`,
  (list) => (list.every((each) => AUDIT_EVENTS.some((known) => known === each)) ? list : undefined),
) as OptionType<readonly (typeof AUDIT_EVENTS)[number][]>;

/** A duration from one second to one day, parsed to milliseconds. */
export const durationUpToOneDay = optionType('duration', 'a duration from 1s to 1d', (value) => {
  const ms = parseDuration(value) ?? 0;
  return ms >= 1_000 && ms <= 86_400_000 ? ms : undefined;
});

const SECRET_LENGTH_MIN = 16;

/** A secret. Short values are refused, because they are easy to guess, or are a file name given by mistake. */
export const secret = optionType('secret', `at least ${SECRET_LENGTH_MIN} characters`, (value) =>
  value.length >= SECRET_LENGTH_MIN ? value : undefined,
);

/**
 * A secret that may be empty. Its file can then be configured in advance, so that a rotation only
 * has to change the file.
 */
export const secretOrNone = optionType(
  'secret',
  `at least ${SECRET_LENGTH_MIN} characters, or none`,
  (value) => (value === '' || value.length >= SECRET_LENGTH_MIN ? value : undefined),
);

function sizeText(bytes: number): string {
  if (bytes % 1024 ** 3 === 0 && bytes > 0) return `${bytes / 1024 ** 3}GB`;
  if (bytes % 1024 ** 2 === 0 && bytes > 0) return `${bytes / 1024 ** 2}MB`;
  if (bytes % 1024 === 0 && bytes > 0) return `${bytes / 1024}KB`;
  return `${bytes}`;
}
