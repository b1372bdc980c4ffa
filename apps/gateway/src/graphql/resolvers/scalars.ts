/**
 * The scalars of the schema. They convert between JSON and the messages of operations, where bytes
 * are `Uint8Array`, times are milliseconds since 1970, and 64-bit integers are numbers up to
 * 2^53-1.
 */
import { normalizeTimestamp, readDateTime } from '@kvstore/std';
import { GraphQLError, GraphQLScalarType, Kind, print } from 'graphql';
import { JsonScalar } from './json-scalar.ts';

/** Both base64 alphabets, with or without padding, as in REST. */
const BASE64 = /^(?:[\w+/-]{4})*(?:[\w+/-]{2}(?:==)?|[\w+/-]{3}=?)?$/;
const INTEGER = /^-?\d{1,16}$/;

const Bytes = new GraphQLScalarType<Uint8Array, string>({
  name: 'Bytes',
  description: 'Binary data, encoded as a base64 string.',
  coerceOutputValue: (value) => {
    const bytes = value as Uint8Array;
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64');
  },
  coerceInputValue: (value) => {
    if (typeof value === 'string' && BASE64.test(value)) return Buffer.from(value, 'base64');
    throw new GraphQLError('Bytes must be a base64 string; use the text field for plain text.');
  },
});

/** Also accepts strings, because some clients keep large numbers as text. */
const BigInteger = new GraphQLScalarType<number, number>({
  name: 'BigInt',
  description: 'An integer within ±(2^53-1), as a JSON number. Inputs also accept it as a string.',
  coerceOutputValue: (value) => value as number,
  coerceInputValue: integerOf,
  coerceInputLiteral: (node) => {
    const isNumber = node.kind === Kind.INT || node.kind === Kind.STRING;
    return integerOf(isNumber ? node.value : print(node));
  },
});

/**
 * No argument in the schema has this type, so a client can use a `DateTime` variable only inside a
 * literal of the `JSON` scalar. The time should stay text there, so `coerceInputValue` validates it but
 * does not convert it to milliseconds.
 */
const DateTime = new GraphQLScalarType<number | string, string>({
  name: 'DateTime',
  description: 'A time in UTC with milliseconds, as ISO 8601 text.',
  coerceOutputValue: (value) => new Date(value as number).toISOString(),
  coerceInputValue: (value) => {
    if (typeof value === 'string' && readDateTime(normalizeTimestamp(value)).kind === 'time')
      return value;
    throw new GraphQLError('A DateTime is ISO 8601 text.');
  },
});

export const scalars = { Bytes, BigInt: BigInteger, DateTime, JSON: JsonScalar };

function integerOf(value: unknown): number {
  const number = typeof value === 'string' && INTEGER.test(value) ? Number(value) : value;
  if (Number.isSafeInteger(number)) return number as number;
  throw new GraphQLError('A BigInt must be an integer between -(2^53-1) and 2^53-1.');
}
