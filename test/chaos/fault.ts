/** What a trial does to a cluster, and what it is done with. */
import type { ClusterProcess } from '../support/cluster-process.ts';
import type { Network } from './network/network.ts';
import type { Silence } from './network/relay-main.ts';

export type Fault =
  /** SIGKILL; started again by the launcher at once, or some time after every client is served. */
  | { readonly kind: 'kill'; readonly restart: 'at-once' | 'when-served' }
  /** SIGSTOP, and SIGCONT after so long. */
  | { readonly kind: 'stop'; readonly forMs: number }
  /** SIGKILL to the leader, started again at once, so many times as soon as there is a leader. */
  | { readonly kind: 'kill-leaders'; readonly times: number }
  /** Both signals to random processes for so long, several at a time. */
  | { readonly kind: 'storm'; readonly forMs: number }
  /** Leadership is given to the member of the first victim. */
  | { readonly kind: 'transfer' }
  /** Two members come, one of the old ones goes, then the leader: from three to five and back. */
  | { readonly kind: 'membership'; readonly leadersKilled: boolean }
  /** The victims' node is killed and its disk wiped; then it is replaced. */
  | { readonly kind: 'replace' }
  /** Nothing that the node of the victim sends arrives, and it hears the others. */
  | { readonly kind: 'silence'; readonly on: Silence['on']; readonly forMs: number }
  /** Its main thread stands still, so many times. */
  | { readonly kind: 'stalls'; readonly forMs: number; readonly times: number };

type MemberAction = 'leads' | 'added' | 'removed' | 'replaced';
type NodeAction = 'silent' | 'heard' | 'stalls' | 'stalls no more';

export interface FaultEvent {
  readonly at: number;
  readonly action: 'SIGKILL' | 'started' | 'SIGSTOP' | 'SIGCONT' | MemberAction | NodeAction;
  readonly names: readonly string[];
}

export interface Target {
  readonly cluster: ClusterProcess;
  /** Undefined: nothing is between its nodes that a test could change. */
  readonly network: Network | undefined;
  readonly victims: readonly string[];
  readonly seed: number;
  /** Told of everything as it is done; `at` on the clock of the history. */
  readonly note: (action: FaultEvent['action'], names: readonly string[]) => void;
  /** Resolves when every client has been answered from now on. */
  readonly untilServed: () => Promise<void>;
}
