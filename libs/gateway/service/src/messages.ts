/** Converts between the API messages declared in `proto/` and the input and output of handlers. */
import type { Draft, OperationName, ReplyOf, RequestOf } from '@kvstore/api';
import type { PutRequest } from '@kvstore/cluster-client';
import { type Failure, orThrow } from '@kvstore/contract';
import { readWholeChunkedValue } from './answers/counted-reads.ts';
import type { Calls, Codec } from './call.ts';
import type { Found } from './kv/kv-api.ts';
import type { Protocol } from './monitoring/request-log.ts';
import { entryOf, decodeKey } from './operations/entry.ts';
import {
  bytesOf,
  consistencyOf,
  type ContentFields,
  contentOf,
  type KeyWriteFields,
  keyWriteOf,
  namespaceOf,
  type ReadFields,
  revisionOf,
} from './operations/fields.ts';
import type {
  Call,
  DeleteInput,
  Endpoint,
  GetInput,
  InputOf,
  OutputOf,
} from './operations/operation.ts';
import { writtenReply } from './operations/keys/written.ts';
import { isChunked } from './values/value-parts.ts';

export function putInputOf(request: KeyWriteFields & ContentFields, principal: string): PutRequest {
  const { namespace, key, conditions, idempotencyKey, message } = keyWriteOf(request, principal);
  const content = contentOf(request);
  return {
    kind: 'put',
    namespace,
    key,
    conditions,
    principal,
    idempotencyKey,
    message,
    ...content,
  };
}

type GetFields = Pick<KeyWriteFields, 'namespace' | 'key'> & {
  readonly revision: number;
  readonly time: string;
};

export function getInputOf(message: GetFields & ReadFields): GetInput {
  const minRevision = revisionOf(message.min_revision, 'min_revision');
  const read = {
    namespace: namespaceOf(message),
    key: bytesOf(message.key),
    consistency: consistencyOf(message.consistency, minRevision),
    minRevision,
    atRevision: revisionOf(message.revision, 'revision'),
  };
  return { read, time: message.time };
}

export function deleteInputOf(
  message: KeyWriteFields & { readonly strict: boolean },
  principal: string,
): DeleteInput {
  return { command: { kind: 'delete', ...keyWriteOf(message, principal) }, strict: message.strict };
}

/** A call in a protocol whose requests and replies are the declared messages. */
export interface MessageCall<Name extends OperationName> extends Call {
  /** May throw `FailureException`. */
  request(): RequestOf<Name>;
  /** Whether the caller of `Get` wants the value. If not, a large value's chunks are not read. */
  readonly needsValue?: boolean;
}

type Answer<Name extends OperationName> = ReplyOf<Name> | Failure;
export type MessageEndpoint<Name extends OperationName> = Endpoint<MessageCall<Name>, Answer<Name>>;
type MessageCodec<Name extends OperationName> = Omit<
  Codec<MessageCall<Name>, InputOf<Name>, OutputOf<Name>, Answer<Name>>,
  'fail'
>;

export function messageEndpoint<Name extends OperationName>(
  calls: Calls,
  protocol: Protocol,
  name: Name,
): MessageEndpoint<Name> {
  const codec = (CUSTOM_CODECS[name] ?? PASS_THROUGH_CODEC) as MessageCodec<Name>;
  return calls.endpoint(protocol, name, { ...codec, fail: (_call, why): Answer<Name> => why });
}

const PASS_THROUGH_CODEC = {
  decode: (call: MessageCall<OperationName>) => call.request(),
  encode: (_call: unknown, reply: object) => reply,
};

/**
 * The operations whose handlers have their own input or output types. All other handlers take and
 * return the messages themselves.
 */
const CUSTOM_CODECS: { readonly [Name in OperationName]?: MessageCodec<Name> } = {
  Put: {
    decode: (call, principal) => putInputOf(call.request(), principal),
    encode: (_call, done, { namespace, key }) => writtenReply(namespace, key, done),
  },
  Delete: {
    decode: (call, principal) => deleteInputOf(call.request(), principal),
    encode: (_call, { revision, existed }) => ({ revision, existed }),
  },
  List: { decode: (call) => call.request(), encode: (_call, page) => page.lazyMessage() },
  Transaction: { decode: (call) => call.request(), encode: (_call, answer) => answer.message() },
  Get: {
    decode: (call) => getInputOf(call.request()),
    encode({ needsValue }, found, { read }, context) {
      if (!needsValue || !isChunked(found.entry)) return getReply(read, found, found.entry.value);
      return readWholeChunkedValue(found, context).then((value) =>
        getReply(read, found, orThrow(value)),
      );
    },
  },
};

function getReply(
  { namespace, key }: GetInput['read'],
  { entry, revision }: Found,
  value: Uint8Array,
): ReplyOf<'Get'> {
  const reply: Draft<ReplyOf<'Get'>> = entryOf(namespace, decodeKey(key), entry);
  // `entryOf` marks a large value as omitted. `Get` returns the value whenever it is wanted, so
  // clear that mark.
  return Object.assign(reply, { omitted_bytes: undefined, value, revision });
}
