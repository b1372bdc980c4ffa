/** Responses of the document: header fields, and the problems from the error table. */
import { ErrorCodes, errorRow } from '@kvstore/contract';
import type { Schema } from './schemas.ts';

const text: Schema = { type: 'string' };
const count: Schema = { type: 'integer' };
const time: Schema = { type: 'string', format: 'date-time' };

/** By name of the component. */
const HEADERS = {
  ETag: ['The revision that wrote the key, in quotes: for `If-Match` and `If-None-Match`.', text],
  'KV-Revision': ['The revision of the store that the answer shows.', count],
  'X-Request-Id': ['Your own, or a new one. It finds the request in the log.', text],
  'Last-Modified': ['When the key was written.', text],
  'KV-Version': ['How often the key was written since it was made.', count],
  'KV-Create-Revision': ['The revision that made the key.', count],
  'KV-Mod-Revision': ['The revision that wrote the key.', count],
  'KV-Created-At': ['When the key was made.', time],
  'KV-Expires-At': ['When the key expires; absent when it does not.', time],
  'KV-Checksum': ['Of the value as it is sent: `crc32c:` and 8 hexadecimal digits.', text],
  'KV-Tags-Omitted': [
    'Each tag is a header field `KV-Tag-<name>`. This many did not fit; the entry view has them all.',
    count,
  ],
  'Retry-After': ['Seconds.', count],
} as const satisfies Readonly<Record<string, readonly [string, Schema]>>;
export type AnswerHeader = keyof typeof HEADERS;

/** Header fields that a response may lack. */
const AT_TIMES: ReadonlySet<AnswerHeader> = new Set([
  'KV-Expires-At',
  'KV-Tags-Omitted',
  'Retry-After',
]);

export const headerComponents = Object.fromEntries(
  Object.entries(HEADERS).map(([name, [description, schema]]) => [
    name,
    { description, schema, ...(!AT_TIMES.has(name as AnswerHeader) && { required: true }) },
  ]),
);

export function answerHeaders(names: readonly AnswerHeader[]): Schema {
  return Object.fromEntries(
    [...names, 'X-Request-Id'].map((name) => [name, { $ref: `#/components/headers/${name}` }]),
  );
}

const codes = ErrorCodes.map((code) => ({ code, ...errorRow(code) }));

const codeTable = [
  '| code | status | what to do |\n| --- | --- | --- |',
  ...codes.map(({ code, http, remedy }) => `| \`${code}\` | ${http} | ${remedy} |`),
].join('\n');

/** A problem document (RFC 9457). */
export const PROBLEM: Schema = {
  type: 'object',
  description:
    'What went wrong. It may have further members, such as the present `mod_revision` of the key.',
  properties: {
    type: { type: 'string', description: '`urn:kvstore:error:` and the code.' },
    title: text,
    status: count,
    detail: { type: 'string', description: 'What exactly was wrong with this request.' },
    code: { type: 'string', enum: ErrorCodes, description: codeTable },
    request_id: text,
    index: { type: 'string', description: 'With `UNIQUE_VIOLATION`: the name of the index.' },
    retryable: {
      type: 'boolean',
      description: 'The same request may succeed later, and repeating it is safe.',
    },
  },
  required: ['type', 'title', 'status', 'detail', 'code', 'request_id', 'retryable'],
};

/** Problems with these statuses have their own response. All others use `default`. */
const OWN = {
  400: 'The request is malformed.',
  404: 'There is no such key.',
  409: 'A condition does not hold. Nothing was changed.',
  410: 'History is no longer kept that far back.',
  412: 'A condition does not hold. Nothing was changed.',
  413: 'The body, or the value, is too large.',
  422: 'The idempotency key belongs to another request.',
} as const;
export type ProblemStatus = keyof typeof OWN;

function problemResponse(description: string): Schema {
  return {
    description,
    headers: answerHeaders(['Retry-After']),
    content: { 'application/problem+json': { schema: { $ref: '#/components/schemas/Problem' } } },
  };
}

export const problemComponents = {
  ...Object.fromEntries(
    Object.entries(OWN).map(([status, description]) => [
      `Problem${status}`,
      problemResponse(description),
    ]),
  ),
  Problem: problemResponse('Any other problem, such as 429 or 503; `code` says which.'),
};

export function problems(statuses: readonly ProblemStatus[]): Schema {
  const own = statuses.map(
    (status) => [status, { $ref: `#/components/responses/Problem${status}` }] as const,
  );
  return { ...Object.fromEntries(own), default: { $ref: '#/components/responses/Problem' } };
}
