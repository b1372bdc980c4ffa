/** Decodes a response body as `Response.text` does. */
import { builtin, type Bytes, type Decompress } from './node.ts';
import type { ParsedResponse } from './response-parser.ts';

/** Each coding multiplies the size of a body, so `fetch` has this limit too. */
const CODINGS_MAX = 5;
const ZLIB_METHOD = { mask: 0x0f, deflate: 0x08 };

/** Returns a promise only for a compressed body. */
export function bodyText({ head, body }: ParsedResponse): string | Promise<string> {
  const codings = head.get('content-encoding');
  if (codings === null || body.length === 0) return withoutMark(body);
  return decompressed(builtin('buffer').Buffer.from(body), codings).then(withoutMark);
}

function withoutMark(bytes: Bytes): string {
  const text = bytes.toString();
  return text.startsWith('\ufeff') ? text.slice(1) : text;
}

/** A body with an unknown coding stays as it is. */
async function decompressed(body: Bytes, header: string): Promise<Bytes> {
  const codings = header.toLowerCase().split(',');
  if (codings.length > CODINGS_MAX) throw new Error('the answer has too many content codings');
  let bytes = body;
  for (const coding of codings.toReversed()) {
    const decompress = decompressorOf(coding.trim(), bytes);
    if (decompress === undefined) return body;
    bytes = await new Promise((resolve, reject) => {
      decompress(bytes, (error, result) => (error === null ? resolve(result) : reject(error)));
    });
  }
  return bytes;
}

function decompressorOf(coding: string, [firstByte = 0]: Bytes): Decompress | undefined {
  const zlib = builtin('zlib');
  if (coding === 'gzip' || coding === 'x-gzip') return zlib.gunzip;
  if (coding === 'br') return zlib.brotliDecompress;
  if (coding === 'zstd') return zlib.zstdDecompress;
  if (coding !== 'deflate') return undefined;
  // Some servers leave out the zlib header.
  return (firstByte & ZLIB_METHOD.mask) === ZLIB_METHOD.deflate ? zlib.inflate : zlib.inflateRaw;
}
