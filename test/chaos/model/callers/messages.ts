/** The messages that callers give to their writes. */
import type { OperationName } from '@kvstore/client';
import type { Dice } from '@kvstore/testing';

export const TAKES_MESSAGE: ReadonlySet<OperationName> = new Set([
  'Put',
  'Delete',
  'Patch',
  'SetTtl',
  'DeleteRange',
  'BatchPut',
  'BatchDelete',
  'Transaction',
] as const);

/** The last one has the maximum size, at which its change goes to a value file. */
const MESSAGES = [undefined, 'why', 'why not?\n&a=1+%20 "ü"', '€'.repeat(341) + '.'];

/** Most actions have one message or none, so that the client can still merge their writes. */
export function messagesOfAction(dice: Dice): () => string | undefined {
  if (dice.oneIn(4)) return () => dice.pick(MESSAGES);
  const message = dice.oneIn(3) ? dice.pick(MESSAGES) : undefined;
  return () => message;
}
