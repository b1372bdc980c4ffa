/** Encodes requests without the range checks of the product's own encoders. */
import type { Route } from '@kvstore/api';
import type { Field, Message } from './variants.ts';

export interface HttpRequest {
  readonly method: string;
  readonly path: string;
  readonly body: string;
  readonly accept?: string;
}

export function protobufOf(fields: readonly Field[], message: Message): Buffer {
  const parts = fields.flatMap((field) =>
    [message[field.name] ?? []].flat().map((value) => encodeField(field, value)),
  );
  return Buffer.concat(parts);
}

function encodeField({ number, kind, choices, fields }: Field, value: unknown): Buffer {
  if (kind === 'message') return delimited(number, protobufOf(fields, value as Message));
  if (kind === 'text' || kind === 'bytes') return delimited(number, value as string);
  if (kind === 'map') {
    const entries = Object.entries(value as Record<string, string>).map(([name, text]) =>
      delimited(number, Buffer.concat([delimited(1, name), delimited(2, text)])),
    );
    return Buffer.concat(entries);
  }
  if (kind === 'double' || (typeof value === 'number' && !Number.isInteger(value))) {
    const bytes = Buffer.from(Float64Array.of(value as number).buffer);
    return Buffer.concat([varint(number * 8 + 1), bytes]);
  }
  const integer = typeof value === 'string' ? choices.get(value.toUpperCase()) : value;
  return Buffer.concat([varint(number * 8), varint((integer ?? 1) as bigint)]);
}

function delimited(number: number, content: string | Buffer): Buffer {
  const bytes = Buffer.from(content);
  return Buffer.concat([varint(number * 8 + 2), varint(bytes.length), bytes]);
}

function varint(value: number | bigint): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Buffer.from([...bytes, Number(rest)]);
}

export function jsonOf(value: unknown): string {
  const marked = JSON.stringify(value, (_, each: unknown) =>
    typeof each === 'bigint' ? `bigint:${each}` : each,
  );
  return marked.replaceAll(/"bigint:(-?\d+)"/g, '$1');
}

/** GraphQL and etcd's JSON have bytes as base64. */
export function withBase64(fields: readonly Field[], message: Message): Message {
  const entries = fields.map((field) => {
    const convert = (value: unknown): unknown => {
      if (value === undefined) return undefined;
      if (Array.isArray(value)) return value.map(convert);
      if (field.kind === 'message') return withBase64(field.fields, value as Message);
      return field.kind === 'bytes' ? Buffer.from(value as string).toString('base64') : value;
    };
    return [field.name, convert(message[field.name])] as const;
  });
  return Object.fromEntries(entries);
}

export function restRequestOf(route: Route, message: Message): HttpRequest {
  const left = new Map(Object.entries(message));
  const take = (name: string): string => {
    const text = textOf(left.get(name) ?? '');
    left.delete(name);
    return text;
  };
  const { method } = route;
  const path = route.path.replaceAll(/\{(\w+)[=*]*\}/g, (_, name: string) =>
    encodeURIComponent(take(name)),
  );
  if (route.body === '*') return { method, path, body: jsonOf(Object.fromEntries(left)) };
  const body = take(route.body);
  const query = new URLSearchParams();
  if (left.has('ttl_seconds')) query.set('ttl', `${take('ttl_seconds')}s`);
  for (const [name, values] of left) {
    for (const value of [values].flat()) query.append(name, textOf(value));
  }
  return { method, path: `${path}?${query.toString()}`, body };
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : jsonOf(value);
}
