/** The steps with a unique index and a quota, which stay in force for all later writes and restores. */
import { eventually } from '@kvstore/testing';
import { idOf, type Point, RULED, ruledValues } from './ledger.ts';
import type { Life } from './life.ts';
import { rollBack } from './restore-steps.ts';

const RANGE = { namespace: RULED, prefix: 'app/' };

export async function changeRules(life: Life): Promise<void> {
  await addIndex(life);
  await setQuota(life, life.pick([1, 2, 4]));
}

/** A unique term moves out of the range that is then rolled back. */
export async function restoreAgainstIndex(life: Life): Promise<void> {
  await addIndex(life);
  const { point, term } = await pointBeforeChanges(life);
  await life.put(idOf(RULED, 'secret/moved'), false, term);
  await rollBack(life, RANGE, point);
}

/** A key of a lease, which a restore keeps, takes the room of a key that is then rolled back. */
export async function restoreAgainstQuota(life: Life): Promise<void> {
  const { point } = await pointBeforeChanges(life);
  await life.putLeased(idOf(RULED, `app/lock-${point.revision}`));
  await setQuota(life, 0);
  await rollBack(life, RANGE, point);
  await setQuota(life, 2);
}

/**
 * Two keys of the point are deleted afterwards, and one is added. So a rollback needs more room, and has
 * something to remove. Returns the term of one of the two.
 */
async function pointBeforeChanges(life: Life): Promise<{ point: Point; term: string }> {
  await setQuota(life, 30);
  const unique = await life.api.revision();
  const [term, other] = [`first-${unique}`, `second-${unique}`];
  const idIn = (name: string): string => idOf(RULED, `${RANGE.prefix}${name}`);
  for (const name of [term, other]) await life.put(idIn(name), false, name);
  await life.settle();
  for (const name of [term, other]) await life.delete(idIn(name));
  await life.put(idIn(`later-${unique}`), false, `later-${unique}`);
  return { point: life.points.at(-1) as Point, term };
}

async function addIndex(life: Life): Promise<void> {
  if (life.state.hasIndex) return;
  const path = `admin/indexes/term?namespace=${RULED}`;
  await life.api.json('PUT', path, { fields: ['tag:term'], unique: true });
  const isReady = async () =>
    (await life.api.json<{ state: string }>('GET', path)).state === 'ready';
  await eventually('the index is built', isReady);
  life.state = { ...life.state, hasIndex: true };
}

/** Sets a quota that leaves space for `room` more keys. */
async function setQuota(life: Life, room: number): Promise<void> {
  const path = `admin/quotas/${RULED}`;
  const keysMax = ruledValues(life.state).length + room;
  await life.api.json('PUT', path, { keys: keysMax });
  const isCounted = async () =>
    !(await life.api.json<{ counting?: boolean }>('GET', path)).counting;
  await eventually('its usage is counted', isCounted);
  life.state = { ...life.state, keysMax };
}
