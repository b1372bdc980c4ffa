/**
 * The format of a record: one line of JSON, in ASCII. The last field is the HMAC of all preceding
 * bytes. These include the record's sequence number and the previous record's HMAC, so the records
 * form a chain:
 *
 *   {"time":…,<entry>,"gateway":…,"destination":…,"chain":…,"seq":7,"prev":<mac of 6>,"mac":…}
 *
 * Invariant: a line fits a syslog message of 8,096 bytes, the default limit of rsyslog.
 */
import { createHmac, hash, randomBytes } from 'node:crypto';
import type { Config } from '@kvstore/config';

export type AuditEvent = Config['auditEvents'][number];

/** An event to record. Callers add further fields. Fields that are undefined are left out. */
export interface AuditEntry {
  /** `audit` marks events about the audit log itself. */
  readonly event: AuditEvent | 'audit';
  readonly operation: string;
}

/** The last record of a chain. */
export interface ChainHead {
  readonly seq: number;
  readonly mac: string;
}

/** Identifies a chain: the records that one run of a gateway sends to one destination. */
export interface ChainName {
  readonly gateway: string;
  readonly destination: string;
  /** The chain's id, which begins with the id of the audit key. */
  readonly chain: string;
}

export interface ChainedRecords {
  /** Each line ends with a line feed. */
  readonly lines: Uint8Array<ArrayBuffer>;
  readonly head: ChainHead;
}

export const NO_RECORD: ChainHead = { seq: 0, mac: '' };
export const RECORD_START = '{"time":"';
export const KEY_ID_LENGTH = 8;
/** Hexadecimal digits: HMAC-SHA-256, truncated to 128 bits (RFC 2104, section 5). */
const MAC_LENGTH = 32;
/**
 * Below the 8,096 bytes of the invariant, to leave room for the time, the fields of the chain and
 * the syslog header.
 */
const ENTRY_BYTES_MAX = 7_400;
const NOT_ASCII = /[\u007f-\uffff]/;

/** The constants of HMAC-SHA-256 (RFC 2104). */
const INNER_PAD = 0x36;
const OUTER_PAD = 0x5c;
const BLOCK_BYTES = 64;
const DIGEST_BYTES = 32;

export class AuditKey {
  readonly id: string;
  readonly #secret: string;
  /**
   * HMAC is `hash(outer key · hash(inner key · text))`. Each buffer is the input of one of these
   * hashes: its key of `BLOCK_BYTES`, followed by room for the rest.
   */
  #innerInput = Buffer.alloc(BLOCK_BYTES);
  readonly #outerInput = Buffer.alloc(BLOCK_BYTES + DIGEST_BYTES);

  /**
   * The HMAC key is derived from `secret`, so the secret can safely be used for other purposes too.
   */
  constructor(secret: string) {
    this.#secret = secret;
    const key = createHmac('sha256', secret).update('kvstore audit').digest();
    for (let i = 0; i < BLOCK_BYTES; i++) {
      this.#innerInput[i] = (key[i] ?? 0) ^ INNER_PAD;
      this.#outerInput[i] = (key[i] ?? 0) ^ OUTER_PAD;
    }
    this.id = this.mac('id').slice(0, KEY_ID_LENGTH);
  }

  /** Lets another thread construct the same key. */
  get secret(): string {
    return this.#secret;
  }

  /**
   * Returns the HMAC of `text`, taking each character as one byte. Implements RFC 2104 directly,
   * because creating an object with `createHmac` costs more than the hashing.
   */
  mac(text: string): string {
    const end = BLOCK_BYTES + text.length;
    if (end > this.#innerInput.length)
      this.#innerInput = Buffer.concat([this.#innerInput], 2 * end);
    this.#innerInput.write(text, BLOCK_BYTES, 'latin1');
    const innerHash = hash('sha256', this.#innerInput.subarray(0, end), 'binary');
    this.#outerInput.write(innerHash, BLOCK_BYTES, 'latin1');
    return hash('sha256', this.#outerInput, 'hex').slice(0, MAC_LENGTH);
  }

  newChainId(): string {
    return `${this.id}-${randomBytes(8).toString('hex')}`;
  }
}

let cachedTimeMs = 0;
let cachedRecordStart = '';

/**
 * Encodes the part of a record that is the same for all destinations. The result is a JSON object
 * without its closing brace, which `chainRecords` completes. If the entry is too long, fields are
 * shortened and `truncated` is set.
 */
export function encodeEntry<Entry extends AuditEntry>(entry: Entry, nowMs = Date.now()): string {
  if (nowMs !== cachedTimeMs) {
    cachedTimeMs = nowMs;
    cachedRecordStart = `${RECORD_START}${new Date(nowMs).toISOString()}",`;
  }
  let json = asciiJson(entry);
  // Cut strings to `max` characters and arrays to `max / 16` items, and halve `max` until the entry
  // fits.
  for (let max = 1_024; json.length > ENTRY_BYTES_MAX && max >= 1; max /= 2) {
    json = asciiJson({ ...entry, truncated: true }, (_name, value) => {
      if (typeof value === 'string') return value.slice(0, max);
      return Array.isArray(value) ? value.slice(0, Math.ceil(max / 16)) : value;
    });
  }
  return cachedRecordStart + json.slice(1, -1);
}

/** Appends encoded entries to a chain. The same arguments give the same lines. */
export function chainRecords(
  key: AuditKey,
  { gateway, destination, chain }: ChainName,
  after: ChainHead,
  entries: readonly string[],
): ChainedRecords {
  const name = `,${JSON.stringify({ gateway, destination, chain }).slice(1, -1)},"seq":`;
  let { seq, mac } = after;
  const lines = entries.map((entry) => {
    seq += 1;
    const signed = `${entry}${name}${seq},"prev":"${mac}"`;
    mac = key.mac(signed);
    return `${signed},"mac":"${mac}"}\n`;
  });
  return { lines: new TextEncoder().encode(lines.join('')), head: { seq, mac } };
}

/**
 * Escapes to ASCII, so that client text cannot control a terminal or be altered by a syslog server.
 */
function asciiJson(value: object, replacer?: (name: string, value: unknown) => unknown): string {
  const json = JSON.stringify(value, replacer);
  if (!NOT_ASCII.test(json)) return json;
  const escape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return json.replaceAll(new RegExp(NOT_ASCII, 'g'), escape);
}
