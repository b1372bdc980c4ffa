/** A script for `kv.config`, on two prefixes that each transaction writes together. */
import { KvError } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { z } from 'zod';
import type { ScriptScene } from './script.ts';

const SCHEMA = z.object({
  pair: z.object({ left: z.number(), right: z.number() }),
  marks: z.record(z.string(), z.number()),
});
const CHANGES = 4;

export async function configuration({ kv, folder, signal, check }: ScriptScene): Promise<void> {
  const [base, own] = [`${folder}base/`, `${folder}own/`];
  const markOf = (n: number) => `${n % 2 === 0 ? base : own}marks/${n}`;
  const pair = (left: unknown, right: unknown) =>
    kv.atomic().set(`${base}pair`, { left, right: -1 }).set(`${own}pair/right`, right);
  // Each change also adds a key to one prefix, and deletes one from the other.
  const write = (n: number) =>
    pair(n, n)
      .set(markOf(n), n)
      .delete(markOf(n - 1))
      .commit();
  await write(0);
  const errors: unknown[] = [];
  const onError = (error: unknown) => errors.push(error);
  await using config = await kv.config([base, own], { schema: SCHEMA, signal, onError });
  const seen: number[] = [];
  config.subscribe(({ pair: { left, right }, marks }) => {
    check('the right half of a configuration', right, left);
    check('the added and deleted keys of a configuration', marks, { [left]: left });
    seen.push(left);
  });
  await pair('no number', -2).commit();
  for (let n = 1; n <= CHANGES; n++) await write(n);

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
