/**
 * Turns a read with `time` into the same read with `revision`, so that no handler knows of times.
 * The lookup of the revision has the requested consistency. The read itself then only waits for the
 * store revision that the lookup has seen, and so needs no second consensus round.
 */
import type { QueryOptions } from '@kvstore/cluster-client';
import { orThrow } from '@kvstore/contract';
import type { ResolvedTime } from '../access/history/guarded-times.ts';
import { type ReadFields, readOptionsOf, refuseField, validatedNamespace } from './fields.ts';
import type { GetInput, Handler, HandlerName, InputOf, OperationContext } from './operation.ts';
import { readTimeOf } from './time-field.ts';
import { TimeLeft } from './time-left.ts';

interface ReadMessage extends ReadFields {
  readonly namespace: string;
  readonly revision: number;
  readonly time: string;
}

type ReadName = {
  [Name in HandlerName]: InputOf<Name> extends ReadMessage ? Name : never;
}[HandlerName];

/** The build fails until a read whose request has `time` is listed here. */
const READS: Readonly<Record<ReadName, true>> = {
  Aggregate: true,
  BatchGet: true,
  IndexQuery: true,
  List: true,
  ListAll: true,
  SeriesGet: true,
  Traverse: true,
  Usage: true,
};

/** Returns the handler itself unless its operation reads keys at a revision. */
export function withTime<Name extends HandlerName>(
  name: Name,
  handler: Handler<Name>,
): Handler<Name> {
  if (name !== 'Get' && !(name in READS)) return handler;
  const atRevision = name === 'Get' ? getAtRevision : messageAtRevision;
  const runAtTime: Handler<Name> = async (input, context) => {
    const timeLeft = new TimeLeft(context.timeoutMs);
    const request = await atRevision(input as never, context);
    return handler(request, { ...context, timeoutMs: Math.max(timeLeft.ms, 1) });
  };
  return (input, context) =>
    (input as { readonly time?: string }).time
      ? runAtTime(input, context)
      : handler(input, context);
}

async function getAtRevision(
  { time = '', read }: GetInput,
  context: OperationContext,
): Promise<GetInput> {
  const fields = { namespace: read.namespace, revision: read.atRevision ?? 0, time };
  const { revision, storeRevision: minRevision } = await resolve(fields, read, context);
  const consistency = { kind: 'session', minRevision } as const;
  return { read: { ...read, consistency, minRevision, atRevision: revision } };
}

async function messageAtRevision(
  request: ReadMessage & { readonly snapshot?: boolean },
  context: OperationContext,
): Promise<ReadMessage> {
  if (request.snapshot === true)
    refuseField('time', 'cannot be combined with snapshot: time alone reads one state');
  const { revision, storeRevision } = await resolve(request, readOptionsOf(request), context);
  return { ...request, time: '', revision, consistency: 'EVENTUAL', min_revision: storeRevision };
}

async function resolve(
  request: Pick<ReadMessage, 'namespace' | 'revision' | 'time'>,
  { consistency, minRevision }: QueryOptions,
  { client, timeoutMs }: OperationContext,
): Promise<ResolvedTime> {
  if (request.revision !== 0)
    refuseField('time', 'cannot be combined with revision: pass only one');
  const time = readTimeOf(request.time);
  const asked = { time, namespace: validatedNamespace(request), reads: 'keys' } as const;
  return orThrow(await client.times.resolve(asked, { consistency, minRevision }, timeoutMs));
}
