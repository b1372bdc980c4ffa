import { piecesOf, SLICE_BYTES, stringParts } from './json-pieces.ts';

test.each(['utf8', 'base64'] as const)(
  'a string in %s is the same wherever a slice ends',
  (encoding) => {
    for (let shift = 0; shift < 8; shift++) {
      const bytes = Buffer.from(`${'\0'.repeat(SLICE_BYTES - shift)}😀\ufeff"é`);
      const text = Buffer.concat([...piecesOf(stringParts(bytes, encoding))]).toString();
      expect(text).toBe(JSON.stringify(bytes.toString(encoding)));
    }
  },
);
