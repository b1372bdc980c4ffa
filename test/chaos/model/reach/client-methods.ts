/** The public methods of the client, by names such as `Queue.get`, and a record of those that are called. */
import * as client from '@kvstore/client';
import { QueueWorker } from '../../../../clients/typescript/src/coordination/queue/worker.ts';
import { BufferedTransaction } from '../../../../clients/typescript/src/coordination/transaction.ts';

type MethodOf<Type> = {
  [Name in keyof Type]: Type[Name] extends (...args: never) => unknown ? Name : never;
}[keyof Type];
type Prototype = Record<string, (...args: unknown[]) => unknown>;

/** Its class has more methods, which are not public. */
const OF_TRANSACTION: Record<keyof client.Transaction, true> = {
  get: true,
  put: true,
  delete: true,
  enqueue: true,
  getJob: true,
  removeJob: true,
  holding: true,
};
/** Each view has its own functions, so their calls are not recorded. */
const OF_VIEWS: Record<MethodOf<client.View<unknown>> | MethodOf<client.PagedView<unknown>>, true> =
  {
    getSnapshot: true,
    subscribe: true,
    retry: true,
    paged: true,
    loadMore: true,
    continuing: true,
  };

const METHODS = [
  ...Object.entries({ ...client, QueueWorker }).flatMap(([owner, { prototype = {} }]) =>
    Object.entries(Object.getOwnPropertyDescriptors(prototype))
      .filter(([method, { value }]) => method !== 'constructor' && typeof value === 'function')
      .map(([method]) => methodOf(owner, prototype, method)),
  ),
  ...Object.keys(OF_TRANSACTION).map((method) =>
    methodOf('Transaction', BufferedTransaction.prototype, method),
  ),
];

export const RECORDED_METHODS = METHODS.map(({ name }) => name);
export const VIEW_METHODS = Object.keys(OF_VIEWS).map((method) => `View.${method}`);

/** Adds the name of each called method to `called`, until the returned function is called. */
export function recordCalls(called: Set<string>): () => void {
  for (const { name, prototype, method, original } of METHODS) {
    prototype[method] = function (...args) {
      called.add(name);
      return original.apply(this, args);
    };
  }
  return () => {
    for (const { prototype, method, original } of METHODS) prototype[method] = original;
  };
}

function methodOf(owner: string, object: object, method: string) {
  const prototype = object as Prototype;
  return { name: `${owner}.${method}`, prototype, method, original: prototype[method]! };
}
