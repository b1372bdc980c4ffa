/** Responses of the OpenAPI document: header fields, and the problems from the error table. */
import { ErrorCodes, errorRow } from '@kvstore/contract';
import type { Schema } from './schemas.ts';

const text: Schema = { type: 'string' };
const count: Schema = { type: 'integer' };
const time: Schema = { type: 'string', format: 'date-time' };

/** The response headers, by component name. */
const HEADERS = {
  ETag: ['The mod revision of the key, quoted, for `If-Match` and `If-None-Match`.', text],
  'KV-Revision': ['The store revision that the response reflects.', count],
  'X-Request-Id': ['The id of the request in the logs: the one you sent, or a new one.', text],
  'Last-Modified': ['The time of the last write to the key.', text],
  'KV-Version': ['The version of the key: the number of writes since its creation.', count],
  'KV-Create-Revision': ['The revision in which the key was created.', count],
  'KV-Mod-Revision': ['The revision of the last write to the key.', count],
  'KV-Created-At': ['The time when the key was created.', time],
  'KV-Expires-At': ['The time when the key expires. Absent if it has no time to live.', time],
  'KV-Checksum': ['The checksum of the value as sent: `crc32c:` and 8 hexadecimal digits.', text],
  'KV-Tags-Omitted': [
    'The number of tags that did not fit into `KV-Tag-<name>` headers. To get all tags, send `Accept: application/vnd.kvstore.entry+json`.',
    count,
  ],
  'Retry-After': ['The number of seconds to wait before retrying.', count],
} as const satisfies Readonly<Record<string, readonly [string, Schema]>>;
export type AnswerHeader = keyof typeof HEADERS;

const OPTIONAL_HEADERS: ReadonlySet<AnswerHeader> = new Set([
  'KV-Expires-At',
  'KV-Tags-Omitted',
  'Retry-After',
]);

export const headerComponents = Object.fromEntries(
  Object.entries(HEADERS).map(([name, [description, schema]]) => [
    name,
    { description, schema, ...(!OPTIONAL_HEADERS.has(name as AnswerHeader) && { required: true }) },
  ]),
);

export function answerHeaders(names: readonly AnswerHeader[]): Schema {
  return Object.fromEntries(
    [...names, 'X-Request-Id'].map((name) => [name, { $ref: `#/components/headers/${name}` }]),
  );
}

const codes = ErrorCodes.map((code) => {
  const { http, remedy } = errorRow(code);
  // Some operations, such as transactions and locks, report a failed condition as a conflict.
  return { code, http: code === 'CONDITION_FAILED' ? `${http} or 409` : http, remedy };
});

const codeTable = [
  '| code | status | what to do |\n| --- | --- | --- |',
  ...codes.map(({ code, http, remedy }) => `| \`${code}\` | ${http} | ${remedy} |`),
].join('\n');

/** A problem document (RFC 9457). */
export const PROBLEM: Schema = {
  type: 'object',
  description:
    'An error response (RFC 9457). It may have further members, such as the current `mod_revision` of the key.',
  properties: {
    type: { type: 'string', description: 'The error type: `urn:kvstore:error:` and the code.' },
    title: text,
    status: count,
    detail: { type: 'string', description: 'An explanation of why this request failed.' },
    code: { type: 'string', enum: ErrorCodes, description: codeTable },
    request_id: text,
    field: { type: 'string', description: 'The path of the field that was refused.' },
    index: {
      type: 'string',
      description: 'The name of the index that caused a `UNIQUE_VIOLATION`.',
    },
    retryable: {
      type: 'boolean',
      description: 'Whether the same request may succeed later, and is safe to retry.',
    },
  },
  required: ['type', 'title', 'status', 'detail', 'code', 'request_id', 'retryable'],
};

/** Problems with these statuses have their own response. All others use `default`. */
const PROBLEM_DESCRIPTIONS = {
  400: 'The request is malformed.',
  404: 'The key, lease or other named resource does not exist.',
  409: 'A condition does not hold. Nothing was changed.',
  410: 'The requested revision has been compacted.',
  412: 'A condition does not hold. Nothing was changed.',
  413: 'The body, or the value, is too large.',
  422: 'The idempotency key was used for a different request, or a value violates its schema.',
} as const;
export type ProblemStatus = keyof typeof PROBLEM_DESCRIPTIONS;

function problemResponse(description: string): Schema {
  return {
    description,
    headers: answerHeaders(['Retry-After']),
    content: { 'application/problem+json': { schema: { $ref: '#/components/schemas/Problem' } } },
  };
}

export const problemComponents = {
  ...Object.fromEntries(
    Object.entries(PROBLEM_DESCRIPTIONS).map(([status, description]) => [
      `Problem${status}`,
      problemResponse(description),
    ]),
  ),
  Problem: problemResponse('Any other problem, such as 429 or 503; `code` says which.'),
};

export function problemResponsesFor(statuses: readonly ProblemStatus[]): Schema {
  const own = statuses.map(
    (status) => [status, { $ref: `#/components/responses/Problem${status}` }] as const,
  );
  return { ...Object.fromEntries(own), default: { $ref: '#/components/responses/Problem' } };
}
