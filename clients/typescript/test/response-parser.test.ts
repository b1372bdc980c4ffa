import fc from 'fast-check';
import { ResponseParser } from '../src/http/sockets/response-parser.ts';

/** Pushes the pieces through one buffer, which is overwritten for each, as a socket does. */
function parse(message: Buffer, sizes: readonly number[]) {
  const parser = new ResponseParser();
  const buffer = Buffer.alloc(message.length);
  for (let at = 0, turn = 0; at < message.length; turn++) {
    const length = message.copy(buffer.fill(0), 0, at, at + sizes[turn % sizes.length]!);
    at += length;
    const response = parser.push(buffer.subarray(0, length));
    if (response !== undefined) return { ...response, body: Buffer.from(response.body), end: at };
  }
  return undefined;
}

test('a response is the same wherever its bytes are cut', () => {
  const parts = fc.array(fc.uint8Array({ minLength: 1, maxLength: 40 }), { maxLength: 5 });
  const sizes = fc.array(fc.integer({ min: 1, max: 90 }), { minLength: 1 });
  const property = fc.property(parts, sizes, fc.boolean(), (chunks, cuts, isChunked) => {
    const body = Buffer.concat(chunks);
    const framed = isChunked
      ? [
          'transfer-encoding: chunked\r\n\r\n',
          ...chunks.flatMap((chunk) => [`${chunk.length.toString(16)}\r\n`, chunk, '\r\n']),
          '0\r\n\r\n',
        ]
      : [`content-length: ${body.length}\r\n\r\n`, body];
    const pieces = ['HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\n', ...framed];
    const message = Buffer.concat(pieces.map((piece) => Buffer.from(piece)));
    expect(parse(message, cuts)).toMatchObject({ body, isReusable: true, end: message.length });
  });
  fc.assert(property);
});

test('bytes after a response make its connection unusable', () => {
  const message = Buffer.from('HTTP/1.1 200 OK\r\ncontent-length: 1\r\n\r\nab');
  expect(parse(message, [message.length])).toMatchObject({ isReusable: false });
});
