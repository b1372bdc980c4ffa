/** For tests: restores an earlier revision of a state machine into that same machine. */
import { setImmediate } from 'node:timers/promises';
import { Limits } from '@kvstore/contract';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import {
  commandBytesMax,
  decodeResult,
  type Query,
  type WriteRequest,
} from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8, type Revision } from '@kvstore/std';
import { realClock, realTimers } from '@kvstore/testing';
import type { TestMachine } from '../../../libs/model/state-machine/src/machine.test-support.ts';
import { countQuery } from '../../../libs/backup/src/scratch/count-live.ts';
import { LiveKeys } from '../../../libs/backup/src/scratch/live-keys.ts';
import type { ScratchStore } from '../../../libs/backup/src/scratch/scratch-store.ts';
import { ClusterTarget } from '../../../libs/backup/src/restore/cluster-target.ts';
import type { ClusterCalls } from '../../../libs/backup/src/restore/cluster-writes.ts';
import type { RestoreCheckpoint } from '../../../libs/backup/src/restore/restore-checkpoint.ts';
import { restoreKeys } from '../../../libs/backup/src/restore/restore-keys.ts';
import { planRestore } from '../../../libs/backup/src/restore/restore-plan.ts';
import { RestoreProgress } from '../../../libs/backup/src/restore/restore-progress.ts';
import { Retrier } from '../../../libs/backup/src/restore/retry.ts';

export interface MachineRestore {
  readonly prefix?: string;
  /** Called before each read and write of the restore, as the turn of other clients. */
  readonly between?: () => void;
  /** Called after each write that has changed keys. It may throw, to interrupt the restore. */
  readonly onChanged?: () => void;
  readonly keepsCreation?: boolean;
}

/** Few enough that a range has several pages. */
const PAGE_KEYS = 7;

export async function restoreMachine(
  store: TestMachine,
  revision: Revision,
  { prefix = '', between, onChanged, keepsCreation = true }: MachineRestore = {},
) {
  const { machine } = store;
  const scratch = scratchOf(store);
  const turn = async (): Promise<void> => {
    await setImmediate();
    between?.();
  };
  const client = {
    definitionKinds: DEFINITION_KINDS,
    async query(query: Query) {
      await turn();
      return {
        result: scratch.query(query.kind === 'range' ? { ...query, limit: PAGE_KEYS } : query),
      };
    },
    async get({ key }: { key: Uint8Array }) {
      await turn();
      const entry = store.get(decodeUtf8(key));
      return typeof entry === 'string' ? { kind: 'not-found' } : { kind: 'found', entry };
    },
    async write(command: WriteRequest) {
      await turn();
      expect(commandBytesMax(command)).toBeLessThan(Limits.entryBytesMax);
      const before = machine.revision;
      const [outcome] = store.run([{ ...command, digest: 0 }]);
      if (machine.revision > before) onChanged?.();
      return { outcome };
    },
  } as unknown as ClusterCalls;
  const { signal } = new AbortController();
  const clock = { wallMs: () => machine.logTime };
  const retrier = new Retrier({ clock: realClock, timers: realTimers, signal });
  const cluster = new ClusterTarget({ client, clock, retrier });
  const common = { cluster, keepsCreation, signal };
  const plan = await planRestore({
    ...common,
    scratch,
    revision,
    range: { namespace: 'default', prefix: encodeUtf8(prefix) },
    startRevision: machine.revision,
    nowMs: clock.wallMs,
    onCompared: () => undefined,
  });
  const checkpoint = { request: { replace: true }, state: {}, savedMs: 0 } as RestoreCheckpoint;
  const progress = new RestoreProgress(undefined, checkpoint, clock);
  const error = await restoreKeys(plan, { ...common, progress });
  if (error !== undefined) throw error;
  const { writtenKeys, deletedKeys } = progress.checkpoint.state;
  return { planned: plan.counts, writtenKeys, deletedKeys };
}

/** The values of the keys without a lease, by their names. */
export async function valuesOf(store: TestMachine, revision = store.machine.revision) {
  const values = new Map<string, string>();
  for await (const { key } of new LiveKeys(scratchOf(store), revision, { namespace: 'default' }))
    values.set(decodeUtf8(key), store.text(decodeUtf8(key), revision));
  return values;
}

/** The names of the live keys. */
export function namesOf(store: TestMachine): readonly string[] {
  const query = { ...countQuery('default', new Uint8Array(0), {}), give: 'keys' } as const;
  const { entries } = scratchOf(store).query({ ...query, limit: 10_000, bytesMax: 1e6 });
  return entries.map(({ key }) => decodeUtf8(key));
}

function scratchOf({ machine }: TestMachine): ScratchStore {
  const query = (asked: Query) =>
    decodeResult(asked.kind, machine.query(asked, () => false).slice());
  return { machine, query, definitionKinds: DEFINITION_KINDS } as ScratchStore;
}
