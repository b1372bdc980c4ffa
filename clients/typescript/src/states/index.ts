/**
 * How two states of a key differ, and what takes it from one to the other. `apply`, `revert`, the
 * console and a restore from a backup all decide by this code.
 *
 * It imports nothing, so both a browser and the backup service can load it. It is not part of the
 * published client.
 */
export {
  type Attribute,
  type Decision,
  decideKey,
  differingAttributes,
  type KeyState,
} from './key-decision.ts';
export { queueOf, Queues } from './queues.ts';
