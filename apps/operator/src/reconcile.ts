/**
 * One round of the operator: observe, choose a step, carry it out. It keeps nothing in memory
 * between rounds. Its only state is the roster, a stored record of which node each pod runs.
 */
import { assertNever } from '@kvstore/std';
import { type Action, nextStep, type Step } from './next-step.ts';
import {
  type Membership,
  type ObjectState,
  type Observation,
  type Spec,
  type Waiting,
  waiting,
  type Workload,
} from './observation.ts';
import type { Roster } from './roster.ts';

/**
 * The objects of one cluster in Kubernetes. Every write but `evictPod` rejects with `ConflictError`
 * if its object has changed since it was read.
 */
export interface Resources {
  readRoster(): Promise<StoredRoster>;
  writeRoster(roster: Roster, resourceVersion: string): Promise<void>;
  /** Reads the StatefulSet with its first `count` pods and their PersistentVolumeClaims. */
  readWorkload(count: number): Promise<Workload | Waiting>;
  scale(replicas: number, resourceVersion: string): Promise<void>;
  /**
   * Evicts the pod, even if it has changed since it was read. Rejects with `BudgetError` if the
   * disruption budget forbids that.
   */
  evictPod(pod: ObjectState): Promise<void>;
  deletePod(pod: ObjectState): Promise<void>;
  deleteClaim(claim: ObjectState): Promise<void>;
}

export interface StoredRoster {
  readonly roster: Roster;
  readonly resourceVersion: string;
  /** Whether a newly started pod would read its node name from this roster. False before the first write. */
  readonly isPublished: boolean;
}

/** The store's membership API. Every change is idempotent. */
export interface Store {
  read(): Promise<Membership | Waiting>;
  /** Why the pods must not be replaced one at a time, if the store is too old for that. */
  upgradeObstacle(): Promise<string | undefined>;
  /**
   * The reasons why the node must not be stopped, as `member can-stop` reports them. Empty if it is
   * safe to stop.
   */
  reasonsNotToStop(node: string): Promise<readonly string[]>;
  /** Returns false if the name or the disk has belonged to a member before. */
  add(node: string): Promise<boolean>;
  remove(node: string): Promise<void>;
  transfer(node: string): Promise<void>;
}

export class ConflictError extends Error {
  override readonly name = 'ConflictError';
}

/** A disruption budget does not allow an eviction now. */
export class BudgetError extends Error {
  override readonly name = 'BudgetError';
}

export interface Round {
  /** The chosen step. If it is an action, it has already been carried out. */
  readonly step: Step;
  readonly observation?: Observation | undefined;
}

/**
 * Runs one round. Returns undefined without acting if something has changed during the round. Any
 * other error is returned as a `wait` step.
 */
export async function reconcile(
  spec: Spec,
  resources: Resources,
  store: Store,
): Promise<Round | undefined> {
  let observation: Observation | undefined;
  try {
    const { roster, resourceVersion, isPublished } = await resources.readRoster();
    const workload = await resources.readWorkload(roster.slots.length);
    // Only `Waiting` has a `kind`.
    if ('kind' in workload) return { step: workload };
    observation = { spec, roster, workload, membership: await store.read() };
    // Another operator instance may have changed the roster meanwhile. Start over, because a stale
    // roster could make a new pod or claim look like the one to delete.
    if ((await resources.readRoster()).resourceVersion !== resourceVersion) return undefined;
    // An unpublished roster is written before any other step, because pods read their node names
    // from it.
    const step: Step = isPublished
      ? nextStep(observation)
      : { kind: 'record', roster, change: 'the pods have their node names' };
    const veto =
      (await checkCanUpgrade(step, observation, store)) ??
      (step.kind === 'evict-pod' ? await checkCanStop(step.node, observation, store) : undefined);
    if (veto !== undefined) return { step: veto, observation };
    if (step.kind !== 'wait' && step.kind !== 'done')
      await execute(step, resourceVersion, resources, store);
    return { step, observation };
  } catch (error) {
    if (error instanceof ConflictError) return undefined;
    const reason = error instanceof BudgetError ? 'Progressing' : 'RequestFailed';
    return { step: waiting(reason, messageOf(error)), observation };
  }
}

/**
 * A cluster with fewer voters than this skips the can-stop check. Stopping any voter costs such a
 * cluster its majority, so the check would block every upgrade.
 */
const CAN_STOP_VOTERS_MIN = 3;

/** A single pod is simply restarted, which is the upgrade that every older store has. */
async function checkCanUpgrade(
  step: Step,
  { roster }: Observation,
  store: Store,
): Promise<Waiting | undefined> {
  const restarts = ({ slots }: Roster) =>
    slots.filter(({ phase }) => phase === 'restarting').length;
  const beginsRestart = step.kind === 'record' && restarts(step.roster) > restarts(roster);
  const obstacle = beginsRestart && roster.slots.length > 1 && (await store.upgradeObstacle());
  return obstacle
    ? waiting('StoreTooOld', `${obstacle} To do that, delete all pods at once.`)
    : undefined;
}

async function checkCanStop(
  node: string,
  observation: Observation,
  store: Store,
): Promise<Waiting | undefined> {
  const members = observation.membership.kind === 'members' ? observation.membership.members : [];
  if (members.filter(({ isVoter }) => isVoter).length < CAN_STOP_VOTERS_MIN) return undefined;
  const reasons = await store.reasonsNotToStop(node);
  if (reasons.length === 0) return undefined;
  return waiting('Progressing', `Waiting until ${node} may be stopped. ${reasons.join(' ')}`);
}

async function execute(
  action: Action,
  rosterVersion: string,
  resources: Resources,
  store: Store,
): Promise<void> {
  switch (action.kind) {
    case 'record':
      return resources.writeRoster(action.roster, rosterVersion);
    case 'scale':
      return resources.scale(action.replicas, action.resourceVersion);
    case 'add':
      if (await store.add(action.node)) return;
      // The cluster refuses this node for good. The roster `ifRefused` starts its replacement, and
      // the error reports the cause.
      await resources.writeRoster(action.ifRefused, rosterVersion);
      throw new Error(`${action.node} has been a member before. Its pod gets another name.`);
    case 'remove':
      return store.remove(action.node);
    case 'transfer':
      return store.transfer(action.node);
    case 'evict-pod':
      return resources.evictPod(action.target);
    case 'delete-pod':
      return resources.deletePod(action.target);
    case 'delete-claim':
      return resources.deleteClaim(action.target);
    default:
      return assertNever(action);
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
