/**
 * Verifies a request body against its `Content-MD5` (RFC 1864), `Content-Digest` and `Repr-Digest`
 * (RFC 9530). All three cover the body as it is sent, with its content coding.
 *
 * Every digest with a supported algorithm must match. A header with only unsupported algorithms is
 * refused, because the client would wrongly believe that its body was verified. A request without
 * any digest is not hashed. Everything here throws `FailureException`.
 */
import { createHash } from 'node:crypto';
import { refuse } from '@kvstore/contract';
import { crc32c } from '@kvstore/std';

export const DIGEST_FIELDS = ['content-digest', 'content-md5', 'repr-digest'] as const;

interface DigestFields {
  field(name: (typeof DIGEST_FIELDS)[number]): string | undefined;
}

type Headers = Readonly<Record<string, string | string[] | undefined>>;

interface Hash {
  update(part: Uint8Array): unknown;
  digest(): Buffer;
}

interface Digest {
  readonly field: string;
  readonly algorithm: string;
  readonly bytes: Buffer;
}

const ALGORITHMS: ReadonlyMap<string, () => Hash> = new Map([
  ['sha-256', () => createHash('sha256')],
  ['sha-512', () => createHash('sha512')],
  ['sha', () => createHash('sha1')],
  ['md5', () => createHash('md5')],
  ['crc32c', createCrc32c],
]);
const MD5 = /^[A-Za-z0-9+/]{22}(==)?$/;
/**
 * Matches a member of a structured field dictionary (RFC 9651, 3.2). Parameters have no meaning for
 * a digest.
 */
const MEMBER = /^([a-z*][a-z0-9_.*-]*)=:([A-Za-z0-9+/]*={0,2}):(;.*)?$/;
const DIGEST_FIELD_PATTERN = new RegExp(DIGEST_FIELDS.join('|'), 'i');

/** Returns undefined if the request has no digest. */
export function digestsIn(fields: DigestFields): readonly Digest[] | undefined {
  const md5 = fields.field('content-md5');
  const content = fields.field('content-digest');
  const representation = fields.field('repr-digest');
  if (md5 === undefined && content === undefined && representation === undefined) return undefined;
  return [
    ...(md5 === undefined ? [] : [parseMd5(md5)]),
    ...(content === undefined ? [] : parseDigests('Content-Digest', content)),
    ...(representation === undefined ? [] : parseDigests('Repr-Digest', representation)),
  ];
}

export function verifyBody(body: Uint8Array, digests: readonly Digest[]): void {
  const hashes = new Hashes(digests.map(({ algorithm }) => algorithm));
  hashes.update(body);
  hashes.verify(digests);
}

/** Verifies a body against node:http headers or trailers. */
export function verifyBodyAgainstHeaders(headers: Headers, body: Uint8Array): void {
  const digests = digestsInHeaders(headers);
  if (digests !== undefined) verifyBody(body, digests);
}

/**
 * Passes the parts through. On a mismatch, throws instead of finishing, so a wrong value is never
 * complete.
 */
export async function* verifiedParts(
  parts: AsyncIterable<Uint8Array>,
  digests: readonly Digest[],
): AsyncGenerator<Uint8Array> {
  const hashes = new Hashes(digests.map(({ algorithm }) => algorithm));
  yield* hashes.hashWhileYielding(parts);
  hashes.verify(digests);
}

/**
 * Like `verifiedParts`, for digests in the trailers of a chunked body. The algorithm is unknown
 * until the body ends, so all supported hashes are computed if the `Trailer` header announces a
 * digest.
 */
export async function* verifiedByTrailers(
  parts: AsyncIterable<Uint8Array>,
  request: {
    readonly headers: { readonly trailer?: string | undefined };
    readonly trailers: Headers;
  },
): AsyncGenerator<Uint8Array> {
  const isAnnounced = DIGEST_FIELD_PATTERN.test(request.headers.trailer ?? '');
  const hashes = new Hashes(isAnnounced ? ALGORITHMS.keys() : []);
  yield* hashes.hashWhileYielding(parts);
  const digests = digestsInHeaders(request.trailers);
  if (digests === undefined) return;
  if (!isAnnounced)
    refuse('A digest after the body must be announced, as in Trailer: Content-Digest.');
  hashes.verify(digests);
}

function digestsInHeaders(headers: Headers): readonly Digest[] | undefined {
  return digestsIn({ field: (name) => headers[name]?.toString() });
}

function parseMd5(text: string): Digest {
  if (!MD5.test(text)) refuse('Content-MD5 must be the 16 bytes of an MD5 in base64, not in hex.');
  return { field: 'Content-MD5', algorithm: 'md5', bytes: Buffer.from(text, 'base64') };
}

function parseDigests(field: string, text: string): readonly Digest[] {
  const digests = text.split(',').flatMap((member) => {
    const [, algorithm, base64] = MEMBER.exec(member.trim()) ?? [];
    if (algorithm === undefined || base64 === undefined) {
      return refuse(`${field} must be a list of digests in the form sha-256=:BASE64:.`);
    }
    return ALGORITHMS.has(algorithm)
      ? { field, algorithm, bytes: Buffer.from(base64, 'base64') }
      : [];
  });
  if (digests.length > 0) return digests;
  return refuse(`${field} has no supported algorithm: use ${[...ALGORITHMS.keys()].join(', ')}.`);
}

class Hashes {
  readonly #hashes: ReadonlyMap<string, Hash>;

  constructor(algorithms: Iterable<string>) {
    const needed = new Set(algorithms);
    const chosen = [...ALGORITHMS].filter(([name]) => needed.has(name));
    this.#hashes = new Map(chosen.map(([name, create]) => [name, create()]));
  }

  update(part: Uint8Array): void {
    for (const hash of this.#hashes.values()) hash.update(part);
  }

  async *hashWhileYielding(parts: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const part of parts) {
      this.update(part);
      yield part;
    }
  }

  verify(digests: readonly Digest[]): void {
    for (const [name, hash] of this.#hashes) {
      const actual = hash.digest();
      const wrong = digests.find(
        ({ algorithm, bytes }) => algorithm === name && !actual.equals(bytes),
      );
      if (wrong === undefined) continue;
      refuse(
        `${wrong.field} does not match the body, whose ${name} is ${actual.toString('base64')}. ` +
          'Nothing was changed. Retry with the digest of the exact bytes that you send.',
      );
    }
  }
}

function createCrc32c(): Hash {
  let sum = 0;
  return {
    update: (part) => (sum = crc32c(part, sum)),
    digest() {
      const bytes = Buffer.alloc(4);
      bytes.writeUInt32BE(sum);
      return bytes;
    },
  };
}
