/** Writes to the folder in which people may only create keys. */
import type { Caller } from '../callers/caller.ts';
import { creates, INBOX_FOLDER } from '../people.ts';
import { JSON_TYPE } from '../values.ts';
import { claimWrite, COMPARISON_FAILED, deleteKey, equals, putStep } from './single-keys.ts';

/** Few enough that some puts find their key. */
const MESSAGES = 40;

export async function sendMessage(caller: Caller): Promise<void> {
  const { dice, scene } = caller;
  const key = `${INBOX_FOLDER}${dice.below(MESSAGES)}`;
  if (dice.oneIn(5)) return deleteKey(caller, key);
  const value = caller.drawDocument(key);
  const { hasRoles } = scene.rights;
  const request = { key, value, content_type: JSON_TYPE };
  const answerCodes = hasRoles ? ['PERMISSION_DENIED'] : [];
  const result = await caller.send('Put', request, [creates(key)], answerCodes);
  const compares = hasRoles ? [equals(key, 'exists', 0)] : [];
  const plan = () => ({ compares, success: [putStep(key, value)] });
  const { call } = result;
  if (call.code === 'PERMISSION_DENIED')
    caller.claim({ call, keys: [key], plan }, COMPARISON_FAILED);
  else claimWrite(caller, key, result, plan);
}
