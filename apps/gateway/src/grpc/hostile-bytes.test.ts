/** Feeds harmful bytes to the decoders of the gRPC port. */
import { join } from 'node:path';
import { hostileBytes } from '@kvstore/testing';
import { readServiceName } from './health.ts';
import { readDelete, readGet, readPut } from './messages.ts';
import { readReflectionRequest } from './reflection.ts';
import { loadProto } from '../../test-support/service-definition.ts';

const corpus = join(import.meta.dirname, '../../testdata/hostile');
const { service } = loadProto();
const request = (method: string, message: object): Uint8Array =>
  Uint8Array.from(service[method]?.requestSerialize(message) ?? []);

const onKey = {
  namespace: 'default',
  key: 'kéy',
  conditions: {
    exists: true,
    version: 300,
    mod_revision_in: [1, 2 ** 40],
    mod_revision_not_in: [3],
  },
  idempotency_key: 'once',
};
const messages = [
  [
    'put request',
    readPut,
    request('Put', {
      ...onKey,
      value: Buffer.from('value'),
      content_type: 'text/plain',
      ttl_seconds: -2,
      tags: { a: 'b', c: '' },
    }),
  ],
  ['get request', readGet, request('Get', { ...onKey, min_revision: 2 ** 50, revision: 7 })],
  ['delete request', readDelete, request('Delete', { ...onKey, strict: true })],
  // The service is in field 1. For reflection, a host is in field 1 and the name of a symbol in
  // field 4.
  ['health request', readServiceName, Uint8Array.from(Buffer.from('\x0a\x03kvs'))],
  [
    'reflection request',
    readReflectionRequest,
    Uint8Array.from(Buffer.from('\x0a\x01h\x22\x03kvs')),
  ],
] as const;

// Any field may be missing, repeated or unknown.
for (const [name, read, sample] of messages) {
  hostileBytes<unknown>(name, {
    samples: [sample],
    decode: (bytes) => read(Buffer.from(bytes)),
    isOpenEnded: true,
    corpus,
  });
}
