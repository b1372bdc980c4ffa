/** The status of a call (gRPC, statuscodes.md) and its encoding in header fields. */
import type { HeaderField } from '../hpack/static-table.ts';

export const StatusCode = {
  ok: 0,
  cancelled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  resourceExhausted: 8,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
} as const;

/** If the name ends in `-bin`, the value is bytes. Otherwise it is printable ASCII. */
export type ResponseMetadata = Readonly<Record<string, string | Uint8Array>>;

export interface Status {
  readonly code: number;
  readonly message: string;
  readonly metadata?: ResponseMetadata;
  /** Tells the client to make its next calls on a new connection. Its open calls go on. */
  readonly retiresConnection?: boolean;
}

const PRINTABLE_WITHOUT_PERCENT = /^[\x20-\x24\x26-\x7e]*$/;
const OUTER_SPACE = /^ | $/g;
const METADATA_NAME = /^[a-z0-9_.-]+$/;
// oxlint-disable-next-line no-control-regex
const NOT_ASCII = /[^\x20-\x7e]/g;

export function statusFields(status: Status): readonly HeaderField[] {
  const fields = [{ name: 'grpc-status', value: String(status.code) }];
  if (status.message !== '') {
    fields.push({ name: 'grpc-message', value: percentEncode(status.message) });
  }
  for (const [name, value] of Object.entries(status.metadata ?? {})) {
    if (METADATA_NAME.test(name)) fields.push({ name, value: metadataValue(name, value) });
  }
  return fields;
}

/**
 * Encodes octets outside printable ASCII, and the percent sign, as `%XX` of their UTF-8. Spaces at
 * the ends are encoded, too, because HTTP does not allow them there.
 */
function percentEncode(text: string): string {
  if (PRINTABLE_WITHOUT_PERCENT.test(text)) return text.replaceAll(OUTER_SPACE, '%20');
  let encoded = '';
  for (const octet of Buffer.from(text, 'utf8')) {
    const plain = octet >= 0x20 && octet <= 0x7e && octet !== 0x25;
    encoded += plain
      ? String.fromCharCode(octet)
      : `%${octet.toString(16).toUpperCase().padStart(2, '0')}`;
  }
  return encoded.replaceAll(OUTER_SPACE, '%20');
}

/** Encodes text as printable ASCII, and binary values as base64 without padding. */
function metadataValue(name: string, value: string | Uint8Array): string {
  if (typeof value === 'string' && !name.endsWith('-bin')) {
    return value.replaceAll(NOT_ASCII, '?').trim();
  }
  return Buffer.from(value as Uint8Array)
    .toString('base64')
    .replace(/=+$/, '');
}
