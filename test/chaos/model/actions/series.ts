/**
 * The life of a time series. Its keys have a binary format, so it lives in another namespace, which the change log does
 * not cover. It has one writer, who therefore knows what a read must return.
 */
import type { Caller } from '../callers/caller.ts';
import { writes } from '../people.ts';
import { isUnknown } from '../wires/wire.ts';

export const SERIES_NAMESPACE = 'series';

const HALF_HOUR_MS = 1_800_000;

export async function series(caller: Caller): Promise<void> {
  const target = { namespace: SERIES_NAMESPACE, name: caller.home + caller.nextId() };
  const needs = [writes(target.name)];
  const expectOneOf = async (...allowed: readonly (readonly number[])[]) => {
    const { reply } = await caller.send('SeriesGet', target, needs);
    const told = (reply?.samples ?? []).map(({ value }) => value).join();
    if (reply === undefined || allowed.some((values) => values.join() === told)) return;
    caller.report('once', `a series has wrong samples: [${told}]`);
  };
  const values = Array.from({ length: 1 + caller.dice.below(5) }, (_, i) => i + 1);
  const samples = values.map((value) => ({ time_ms: Date.now() + value * HALF_HOUR_MS, value }));
  const { call: append } = await caller.send('SeriesAppend', { ...target, samples }, needs);
  if (isUnknown(append.code)) return expectOneOf(values, []);
  if (append.code !== 'OK') return expectOneOf([]);
  await expectOneOf(values);
  const { call: removal } = await caller.send('SeriesDelete', { ...target, from: '0' }, needs);
  if (!isUnknown(removal.code)) await expectOneOf(removal.code === 'OK' ? [] : values);
}
