/**
 * The OpenAPI operations of `/api/v1/keys/{key}`, where the body is the raw value. The other
 * declared fields are sent in the URL or in headers.
 */
import { operationOf } from '@kvstore/api';
import { Limits } from '@kvstore/contract';
import { ENTRY_TYPE } from '../accept.ts';
import { DELETE_PARAMETERS, GET_PARAMETERS, PUT_PARAMETERS } from '../keys/key-routes.ts';
import type { ParameterTable } from '../query.ts';
import { type AnswerHeader, answerHeaders } from './answers.ts';
import type { HeaderName } from './parameters.ts';
import type { Schema, Schemas } from './schemas.ts';

export interface ValueOperation {
  readonly table: ParameterTable;
  readonly headers: readonly HeaderName[];
  readonly requestBody?: Schema;
  /** Successful responses by status. */
  readonly responses: Schema;
}

/** Tells client generators that the body is binary. */
const BYTES: Schema = { type: 'string', format: 'binary' };
const KEY_HEADERS: readonly AnswerHeader[] = [
  'ETag',
  'KV-Revision',
  'Last-Modified',
  'KV-Version',
  'KV-Create-Revision',
  'KV-Mod-Revision',
  'KV-Created-At',
  'KV-Expires-At',
  'KV-Tags-Omitted',
  'KV-Checksum',
];

export function valueOperations(
  schemas: Schemas,
  example: Readonly<Record<string, unknown>>,
): Readonly<Record<'Put' | 'Get' | 'Delete' | 'Head', ValueOperation>> {
  const written = (description: string): Schema => ({
    description,
    headers: answerHeaders(['ETag', 'KV-Revision']),
    content: { 'application/json': { schema: schemas.responseSchema(operationOf('Put').reply) } },
  });
  const notModified = {
    description: 'Not modified: the `ETag` of the key matches `If-None-Match`.',
    headers: answerHeaders(['ETag', 'KV-Revision']),
  };
  const read = { table: GET_PARAMETERS, headers: ['If-Match', 'If-None-Match'] as const };
  const found = {
    description: 'The value, as it was stored.',
    headers: answerHeaders(KEY_HEADERS),
  };
  return {
    Put: {
      table: PUT_PARAMETERS,
      headers: [
        'If-Match',
        'If-None-Match',
        'Idempotency-Key',
        'Content-Encoding',
        'Content-Digest',
        'Content-MD5',
      ],
      requestBody: {
        description:
          `The value: up to ${Limits.valueBytesMax / 1024 ** 2} MiB of any bytes. Its content type is stored with it, ` +
          'and is not interpreted.',
        content: {
          'text/plain': { schema: { type: 'string' }, example: example['value'] },
          'application/octet-stream': { schema: BYTES },
          // Client generators that keep a single media type prefer JSON. Without this entry, the
          // hey-api generator sends an object as "[object Object]".
          'application/json': { schema: {} },
          '*/*': { schema: {} },
        },
      },
      responses: { 200: written('The key was updated.'), 201: written('The key was created.') },
    },
    Get: {
      ...read,
      responses: {
        200: {
          ...found,
          description: `${found.description} With \`Accept: ${ENTRY_TYPE}\` the answer is an \`Entry\` instead.`,
          content: { '*/*': { schema: BYTES } },
        },
        304: notModified,
      },
    },
    Head: { ...read, responses: { 200: found, 304: notModified } },
    Delete: {
      table: DELETE_PARAMETERS,
      headers: ['If-Match', 'If-None-Match', 'Idempotency-Key'],
      responses: {
        204: {
          description: 'The key was deleted, or did not exist.',
          headers: answerHeaders(['KV-Revision']),
        },
      },
    },
  };
}
