/**
 * The unary gRPC methods. Put, Get and Delete have dedicated codecs. List and Transaction have a
 * dedicated encoder only for the reply. Everything else uses the generic codec derived from the API
 * declaration.
 */
import {
  type Consistency,
  decodeRequest,
  encodeMessage,
  type MessageSchema,
  type OperationName,
  operationOf,
  type ReplyOf,
} from '@kvstore/api';
import { type Failure, orThrow } from '@kvstore/contract';
import {
  type Calls,
  type DeclaredName,
  deleteInputOf,
  type Endpoint,
  type Found,
  type GetInput,
  getInputOf,
  type InputOf,
  isChunked,
  type OperationContext,
  putInputOf,
  refuseField,
  streamChunkedValue,
} from '@kvstore/service';
import { encodeDeleted, encodeGetResponse, encodeGetResponseHead, encodePut } from './encode.ts';
import type { GrpcCall } from './grpc-call.ts';
import { ConsistencyNumber, readDelete, readGet, readPut } from './messages.ts';

const fail = (call: GrpcCall, why: Failure): void => call.fail(why);

export function unaryMethod(calls: Calls, name: OperationName): Endpoint<GrpcCall> {
  if (name === 'Put') {
    return calls.endpoint('grpc', name, {
      decode: (call: GrpcCall, principal) => putInputOf(call.read(readPut), principal),
      encode: (call, done, put) => call.respond(encodePut(put, done)),
      fail,
    });
  }
  if (name === 'Delete') {
    return calls.endpoint('grpc', name, {
      decode: (call: GrpcCall, principal) => deleteInputOf(call.read(readDelete), principal),
      encode: (call, done) => call.respond(encodeDeleted(done)),
      fail,
    });
  }
  if (name === 'List' || name === 'Transaction') {
    const request: MessageSchema<InputOf<typeof name>> = operationOf(name).request;
    const decode = (message: Buffer) => decodeRequest(request, message);
    return calls.endpoint('grpc', name, {
      decode: (call: GrpcCall) => call.read(decode),
      encode: (call, answer) => call.respond(answer.protobuf()),
      fail,
    });
  }
  if (name !== 'Get') return methodWithGenericCodec(calls, name);
  return calls.endpoint('grpc', name, {
    decode: decodeGet,
    encode: (call, found, input, context) =>
      isChunked(found.entry)
        ? respondLarge(call, found, input, context)
        : call.respond(encodeGetResponse(input.read, found)),
    fail,
  });
}

function methodWithGenericCodec<Name extends DeclaredName>(
  calls: Calls,
  name: Name,
): Endpoint<GrpcCall> {
  const { request, reply } = operationOf(name);
  const decode = (message: Buffer) => decodeRequest(request, message) as InputOf<Name>;
  return calls.endpoint('grpc', name, {
    decode: (call: GrpcCall) => call.read(decode),
    encode: (call, output) => call.respond(encodeMessage(reply, output as ReplyOf<Name>)),
    fail,
  });
}

/** The name of each consistency level, indexed by its protobuf enum number. */
const CONSISTENCIES: readonly (Consistency | undefined)[] = Object.assign([], {
  [ConsistencyNumber.unspecified]: 'CONSISTENCY_UNSPECIFIED',
  [ConsistencyNumber.linearizable]: 'LINEARIZABLE',
  [ConsistencyNumber.lease]: 'LEASE',
  [ConsistencyNumber.session]: 'SESSION',
  [ConsistencyNumber.eventual]: 'EVENTUAL',
} satisfies Readonly<Record<number, Consistency>>);

function decodeGet(call: GrpcCall): GetInput {
  const message = call.read(readGet);
  const consistency =
    CONSISTENCIES[message.consistency] ??
    refuseField('consistency', 'is not a value of Consistency');
  return getInputOf({ ...message, consistency });
}

async function respondLarge(
  call: GrpcCall,
  found: Found,
  { read }: GetInput,
  context: OperationContext,
): Promise<void> {
  const value = orThrow(await streamChunkedValue(found, context));
  await call.respondParts(encodeGetResponseHead(read, found, value.bytes), value);
}
