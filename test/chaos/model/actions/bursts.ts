/** Many calls on one key at once. The client must keep their order, and may merge them. */
import type { Caller } from '../callers/caller.ts';
import { drawCounter, drawKey } from './choices.ts';
import { deleteKey, expireKey, getKey, putKey } from './single-keys.ts';
import { incrementKey } from './transactions.ts';

const CLIENT_CALLS_MAX = 16;
const PLAIN_CALLS_MAX = 4;

export async function burstOfIncrements(caller: Caller): Promise<void> {
  const key = drawCounter(caller);
  await burst(caller, () => incrementKey(caller, key));
}

export async function burstOfWrites(caller: Caller): Promise<void> {
  const key = drawKey(caller);
  const put = async () => (await putKey(caller, key)).reply?.revision;
  const get = async () => (await getKey(caller, key))?.mod_revision;
  const remove = () => deleteKey(caller, key).then(() => undefined);
  const expire = () => expireKey(caller, key, 600).then(() => undefined);
  await burst(caller, () => caller.dice.pick([put, put, get, remove, expire, expire])());
}

/** No read separates these, so the client sends them as one sequence. */
export async function burstOfPuts(caller: Caller): Promise<void> {
  const key = drawKey(caller);
  const put = async () => (await putKey(caller, key)).reply?.revision;
  const remove = () => deleteKey(caller, key).then(() => undefined);
  await burst(caller, () => (caller.dice.oneIn(5) ? remove() : put()));
}

/** `send` may return a number that grows with each write of the key, such as a revision. */
async function burst(caller: Caller, send: () => Promise<number | undefined>): Promise<void> {
  const length = 2 + caller.dice.below((caller.client ? CLIENT_CALLS_MAX : PLAIN_CALLS_MAX) - 1);
  const answers = await Promise.all(Array.from({ length }, send));
  const positions = answers.filter((each) => each !== undefined);
  if (caller.client && positions.some((position, i) => position < (positions[i - 1] ?? 0)))
    caller.report('once', `calls on one key took effect out of order: ${positions.join()}`);
}
