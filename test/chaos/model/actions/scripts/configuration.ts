/** A script for `kv.config`, on two prefixes that each transaction writes together. */
import { KvError } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { z } from 'zod';
import type { ScriptScene } from './script.ts';

const SCHEMA = z.object({ pair: z.object({ left: z.number(), right: z.number() }) });
const CHANGES = 4;

export async function configuration({ kv, folder, signal, check }: ScriptScene): Promise<void> {
  const [base, own] = [`${folder}base/`, `${folder}own/`];
  const write = (left: unknown, right: unknown) =>
    kv.atomic().set(`${base}pair`, { left, right: -1 }).set(`${own}pair/right`, right).commit();
  await write(0, 0);
  const errors: unknown[] = [];
  const onError = (error: unknown) => errors.push(error);
  await using config = await kv.config([base, own], { schema: SCHEMA, signal, onError });
  const seen: number[] = [];
  config.subscribe(({ pair }) => {
    check('the right half of a configuration', pair.right, pair.left);
    seen.push(pair.left);
  });
  await write('no number', -2);
  for (let n = 1; n <= CHANGES; n++) await write(n, n);

  // A refusal, as after a change of the role, is retried only after a long pause.
  const refusal = () => errors.find((error) => !KvError.is(error, 'INVALID_ARGUMENT'));
  await eventually(
    'the configuration of a script has its last change',
    () => config.value.pair.left === CHANGES || refusal() !== undefined || signal.aborted,
    Infinity,
  );
  if (refusal() !== undefined) throw refusal();
  check('the last state of a configuration', config.value.pair.left, CHANGES);
  const ascending = [...new Set(seen)].toSorted((a, b) => a - b);
  check('the order of the states of a configuration', seen, ascending);
}
