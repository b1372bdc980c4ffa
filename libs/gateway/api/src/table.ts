/** Typed lookup of the generated API operations and streams by name. */
import type { Draft } from './draft.ts';
import { operations, streams } from './gen/operations.ts';
import type { MessageSchema, Operation } from './schema.ts';

type Operations = typeof operations;
export type OperationName = keyof Operations;

type MessageOf<S> = S extends MessageSchema<infer M> ? M : never;

/** The request of a method, defaults filled in. */
export type RequestOf<Name extends OperationName> = MessageOf<Operations[Name]['request']>;
type ReplyMessageOf<Name extends OperationName> = MessageOf<Operations[Name]['reply']>;
/** The reply that a handler returns. */
export type ReplyOf<Name extends OperationName> = Draft<ReplyMessageOf<Name>>;

type Streams = typeof streams;
export type StreamName = keyof Streams;
export type StreamRequestOf<Name extends StreamName> = MessageOf<Streams[Name]['request']>;

export function streamOf<Name extends StreamName>(name: Name): Streams[Name] {
  return streams[name];
}

export const operationNames = Object.keys(operations) as readonly OperationName[];

export function operationOf<Name extends OperationName>(
  name: Name,
): Operation<RequestOf<Name>, ReplyMessageOf<Name>> {
  return operations[name] as Operation<RequestOf<Name>, ReplyMessageOf<Name>>;
}
