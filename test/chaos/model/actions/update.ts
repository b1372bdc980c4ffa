/** `kv.update`. Each run of its function is a read and a conditional write, of which only the last may take effect. */
import type { Caller } from '../callers/caller.ts';
import type { Plan } from '../history.ts';
import { writes } from '../people.ts';
import { seenOf } from '../values.ts';
import { wireEntryOf } from '../wires/client-methods.ts';
import { drawKey } from './choices.ts';
import { claimWrite, equals, putStep } from './single-keys.ts';

export function update(caller: Caller): Promise<void> {
  return updateKey(caller, drawKey(caller));
}

export async function updateKey(caller: Caller, key: string): Promise<void> {
  let last: Plan = {};
  const { call, reply } = await caller.use(
    { name: 'update', request: { key }, needs: [writes(key)] },
    (kv, options) =>
      kv.update(
        key,
        (_value, entry) => {
          const { modRevision, value: operand } = seenOf(entry && wireEntryOf(entry));
          const value = caller.drawDocument(key);
          const hadValue =
            operand === undefined
              ? []
              : [{ key, target: 'value', relation: 'equal', operand } as const];
          last = {
            compares: [equals(key, 'mod-revision', modRevision), ...hadValue],
            success: [putStep(key, value, 'keep')],
          };
          return JSON.parse(value) as unknown;
        },
        options,
      ),
  );
  claimWrite(caller, key, { call, reply }, () => last);
}
