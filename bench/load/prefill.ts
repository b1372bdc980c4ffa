/** Every key is put before anything is measured, and a sample of both protocols is checked. */
import {
  keyName,
  KEYS,
  type Operation,
  randomKey,
  REWRITTEN,
  rewrittenKey,
} from '../systems/dialect.ts';
import type { System } from '../systems/system.ts';
import { grpcCaller, restCaller, restSender } from './calls.ts';
import { HOT_KEY } from './h2load.ts';

const IN_FLIGHT = 8;
const KEYS_PER_REQUEST_MAX = 100;
const REQUEST_BYTES = 200_000;
const SAMPLE = 20;

/** Writes the keys that the operations need. Throws if reading them back returns other values. */
export async function prefill(system: System, operations: readonly Operation[]): Promise<void> {
  await putKeys(system, KEYS, keyName);
  if (operations.includes('rewritten-range')) {
    const { keys, versions } = REWRITTEN;
    await putKeys(system, keys * versions, (at) => rewrittenKey(at % keys));
  }
  await checkSample(system, operations);
}

export async function putKeys(
  system: System,
  count: number,
  keyAt: (index: number) => string,
): Promise<void> {
  const { send, close } = await restSender(system, IN_FLIGHT);
  const fitting = Math.ceil(REQUEST_BYTES / system.dialect.values.bytes);
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) {
      const length = Math.min(KEYS_PER_REQUEST_MAX, fitting, count - next);
      await send(system.dialect.putAll(Array.from({ length }, () => keyAt(next++))));
    }
  };
  try {
    await Promise.all(Array.from({ length: IN_FLIGHT }, worker));
  } finally {
    close();
  }
}

/** Throws at the first call that fails or answers other values than were written. */
export async function checkSample(system: System, operations: readonly Operation[]): Promise<void> {
  for (const caller of [await restCaller(system, 1), await grpcCaller(system)]) {
    try {
      for (let call = 0; call < SAMPLE; call++) {
        for (const operation of new Set<Operation>([...operations, 'get'])) {
          const key = call === 0 ? HOT_KEY : randomKey();
          caller.check(operation, await caller.call(operation, key));
        }
      }
    } finally {
      caller.close();
    }
  }
}
