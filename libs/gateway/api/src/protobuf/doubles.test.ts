/** Doubles in both codecs. The protobuf encoding is compared with protobufjs. */
import * as fc from 'fast-check';
import protobuf from 'protobufjs';
import { decodeJson } from '../json/decode-json.ts';
import { encodeJson } from '../json/encode-json.ts';
import { message } from '../schema.ts';
import { decodeMessage } from './decode-message.ts';
import { encodeMessage } from './encode-message.ts';

const schema = message('Doubles', [
  ['one', 1, 'double', 'optional'],
  ['many', 2, 'double', 'list'],
]);
const theirs = protobuf
  .parse(
    'syntax = "proto3"; message Doubles { optional double one = 1; repeated double many = 2; }',
  )
  .root.lookupType('Doubles');
const finite = fc.double({ noNaN: true, noDefaultInfinity: true });

test('a double keeps its bits in protobuf, and its value in JSON', async () => {
  await fc.assert(
    fc.property(finite, fc.array(finite), (one, many) => {
      const bytes = encodeMessage(schema, { one, many });
      expect(bytes.equals(theirs.encode({ one, many }).finish())).toBe(true);
      expect(decodeMessage(schema, bytes)).toEqual({ one, many });
      const read = decodeJson(schema, JSON.parse(encodeJson(schema, { one, many })));
      expect(read).toEqual({ one: one + 0, many: many.map((each) => each + 0) });
    }),
  );
});

test('a double that is not finite, or is cut off, is refused', () => {
  for (const value of [NaN, Infinity, -Infinity]) {
    const bytes = Buffer.from(theirs.encode({ many: [1, value] }).finish());
    expect(() => decodeMessage(schema, bytes)).toThrow('many is not a finite number');
  }
  expect(() => decodeMessage(schema, Buffer.from('1203000000', 'hex'))).toThrow(
    'a value is truncated',
  );
  expect(() => decodeJson(schema, JSON.parse('{"one":1e999}'))).toThrow('one, a finite number');
  expect(() => decodeJson(schema, { one: '1' })).toThrow('one, a number');
});
