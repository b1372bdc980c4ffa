/** What the key browser passes to the views of a folder's past. */
import type { Address } from '../keys/address.ts';
import type { Session } from '../session.ts';

export interface PastProps {
  readonly session: Session;
  readonly address: Address;
  /** A counter of writes. The view reloads whenever it changes. */
  readonly writeCount: number;
  readonly onChanged: () => void;
}
