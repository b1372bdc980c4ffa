/**
 * The static table of HPACK (RFC 7541, appendix A). Index 1 is the first entry; 0 means no index.
 */

export interface HeaderField {
  /** Octets as Latin-1 text. In lower case if the request is well-formed. */
  readonly name: string;
  /** Octets as Latin-1 text. */
  readonly value: string;
}

const FIRST_ENTRIES: readonly (readonly [string, string])[] = [
  [':authority', ''],
  [':method', 'GET'],
  [':method', 'POST'],
  [':path', '/'],
  [':path', '/index.html'],
  [':scheme', 'http'],
  [':scheme', 'https'],
  [':status', '200'],
  [':status', '204'],
  [':status', '206'],
  [':status', '304'],
  [':status', '400'],
  [':status', '404'],
  [':status', '500'],
  ['accept-charset', ''],
  ['accept-encoding', 'gzip, deflate'],
];

/** Entries 17 to 61, none of which has a value. */
const REMAINING_NAMES =
  'accept-language accept-ranges accept access-control-allow-origin age allow authorization ' +
  'cache-control content-disposition content-encoding content-language content-length ' +
  'content-location content-range content-type cookie date etag expect expires from host if-match ' +
  'if-modified-since if-none-match if-range if-unmodified-since last-modified link location ' +
  'max-forwards proxy-authenticate proxy-authorization range referer refresh retry-after server ' +
  'set-cookie strict-transport-security transfer-encoding user-agent vary via www-authenticate';

export const STATIC_TABLE: readonly HeaderField[] = [
  { name: '', value: '' },
  ...FIRST_ENTRIES.map(([name, value]) => ({ name, value })),
  ...REMAINING_NAMES.split(' ').map((name) => ({ name, value: '' })),
];

/** The last static index, 61. The dynamic table begins with the next index. */
export const STATIC_INDEX_MAX = STATIC_TABLE.length - 1;
