/** Requests with a mistake. Each must be refused as a whole, though most contain a valid write. */
import type { CallOptions, KvClient, OperationName, RequestOf } from '@kvstore/client';
import type { Caller } from '../callers/caller.ts';
import type { Call } from '../history.ts';
import { writes } from '../people.ts';
import { JSON_TYPE } from '../values.ts';
import { drawKey } from './choices.ts';
import { putStep } from './single-keys.ts';

interface Put {
  readonly key: string;
  readonly value: string;
  readonly content_type: string;
}

type Mistake = (caller: Caller, put: Put) => Promise<{ readonly call: Call }>;

const REFUSALS = ['INVALID_ARGUMENT', 'CURSOR_INVALID'];
const MISTAKES_PER_ACTION = 4;
const DOCUMENT_BYTES = 200;
const FUTURE_REVISION = 2 ** 52;

const MISTAKES: readonly Mistake[] = [
  inTransaction(({ key }) => ({ compare: [{ key, number: 1 } as never] })),
  inTransaction(({ key }) => ({ compare: [{ key, target: 'value' }] })),
  inTransaction(({ key }) => ({ failure: [{ key } as never] })),
  inTransaction((put) => ({ failure: [{ type: 'put', ...put, lease: 1, ttl_seconds: 1 }] })),
  request('Transaction', (put) => ({
    success: [
      { type: 'put', ...put },
      { type: 'delete', key: put.key },
    ],
  })),
  request('Put', (put) => ({ ...put, conditions: { version: 2 ** 53 } })),
  request('Get', ({ key }) => ({ key, revision: FUTURE_REVISION })),
  request('List', ({ key }) => ({ prefix: key, cursor: 'A'.repeat(4_000) })),
  request('LeaseRevoke', () => ({ lease: 2 ** 53 })),
];

const CLIENT_MISTAKES: readonly Mistake[] = [
  method('put', (kv, { key, value }, options) => kv.put(key, new Blob([value]), options)),
  method('Put', (kv, put, options) => kv.call('Put', { ...put, encoding: 'base64' }, options)),
  method('put', (kv, { key }, options) => kv.put(key, 1, { ...options, nx: true } as CallOptions)),
  method('delete', (kv, { key }) => kv.delete(key, { ifRevision: undefined as never })),
  method('Patch', (kv, { key }, options) => kv.call('Patch', { key, patch: '' }, options)),
  method('lease', (kv) => kv.lease(10, { keepAlive: 'connection', margin: 1 })),
  method('traverse', (kv, { key }) => kv.traverse('edges', key, { follow: '/next', depth: 0 })),
  method('watch', async (kv, { key }) => kv.watch(key, { index: 'colors', to: '' })),
  method('series.delete', (kv, { key }) => kv.series(key).delete({ from: 0 } as CallOptions)),
];

export async function mistakes(caller: Caller): Promise<void> {
  const all = caller.client ? [...MISTAKES, ...CLIENT_MISTAKES] : MISTAKES;
  for (const mistake of caller.dice.shuffled(all).slice(0, MISTAKES_PER_ACTION)) {
    const key = drawKey(caller, caller.home);
    const value = caller.drawDocument(key, DOCUMENT_BYTES);
    const { call } = await mistake(caller, { key, value, content_type: JSON_TYPE });
    if (call.code === 'OK') caller.report('definite-error', `${call.name} ignored a mistake`);
    const plan = { success: [putStep(key, value)] };
    caller.claim({ call, keys: [key], plan: () => plan }, 'refused');
  }
}

function inTransaction(fieldsOf: (put: Put) => RequestOf<'Transaction'>): Mistake {
  return request('Transaction', (put) => ({
    success: [{ type: 'put', ...put }],
    ...fieldsOf(put),
  }));
}

/** The client sends it by `call`, because its other methods cannot express most mistakes. */
function request<Name extends OperationName>(
  name: Name,
  requestOf: (put: Put) => RequestOf<Name>,
): Mistake {
  const byClient = method(name, (kv, put, options) => kv.call(name, requestOf(put), options));
  return (caller, put) =>
    caller.client
      ? byClient(caller, put)
      : caller.send(name, requestOf(put), [writes(put.key)], REFUSALS);
}

function method(
  name: string,
  run: (kv: KvClient, put: Put, options: CallOptions) => Promise<unknown>,
): Mistake {
  return (caller, put) => {
    const intent = { name, request: put, needs: [writes(put.key)], answerCodes: REFUSALS };
    return caller.use(intent, (kv, options) => run(kv, put, options));
  };
}
