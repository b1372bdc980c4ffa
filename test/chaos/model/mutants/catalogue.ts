/** Seeded bugs above the cluster client, which the simulator does not run. The model must catch each of them. */
import type { Mutant } from '../../../sim/mutants/mutant.ts';
import type { Circumstances } from '../circumstances.ts';
import type { Violation } from '../history.ts';

export interface ProductMutant extends Omit<Mutant, 'options'> {
  /** Any of these rules may catch it. A run that only gets stuck has not. */
  readonly breaks: readonly Violation['rule'][];
  /** Set if only seeds with a store of this age run its code. */
  readonly age?: Circumstances['age'];
}

const CLIENT = 'clients/typescript/src';
const SERVICE = 'libs/gateway/service/src';
const RESTORE = 'libs/backup/src/restore';
const MACHINE = 'libs/model/state-machine/src';

export const MUTANTS: readonly ProductMutant[] = [
  {
    id: 'absent-key',
    title: '`transact` does not check an absent key',
    breaks: ['once'],
    edits: [
      {
        file: `${CLIENT}/coordination/transaction.ts`,
        find: 'checks.map(',
        replace: 'checks.filter(({ revision }) => revision > 0).map(',
      },
    ],
  },
  {
    id: 'unchecked-removal',
    title: '`remove` does not check that its job is unchanged',
    breaks: ['once'],
    edits: [
      {
        file: `${CLIENT}/coordination/queue/transaction-jobs.ts`,
        find: '#checkedRead: Read = (key) => this.#snapshot.get(key)',
        replace: '#checkedRead: Read = (key) => this.#snapshot.peek(key)',
      },
    ],
  },
  {
    id: 'shared-message',
    title: 'the client batches writes with different messages',
    breaks: ['author'],
    edits: [
      {
        file: `${CLIENT}/calls/single-keys.ts`,
        find: 'message ? JSON.stringify([namespace, message]) : namespace',
        replace: 'namespace',
      },
    ],
  },
  {
    id: 'first-author',
    title: 'a command keeps the author of the command before it',
    breaks: ['author'],
    edits: [
      {
        file: `${MACHINE}/authors/change-value.ts`,
        find: 'this.#author = authorOf(principal);',
        replace: 'this.#author ??= authorOf(principal);',
      },
      {
        file: `${MACHINE}/state-machine.ts`,
        find: 'this.#keyspace.attributor.endCommand();',
        replace: '',
      },
    ],
  },
  {
    id: 'second-key',
    title: 'a batch get skips the rights of its second key',
    breaks: ['rights'],
    edits: [
      {
        file: `${SERVICE}/operations/keys/batch.ts`,
        find: 'reads.get(get)',
        replace: 'reads.get({ ...get, isChecked: key === keys[1] })',
      },
      {
        file: `${SERVICE}/access/guard/guarded-client.ts`,
        find: 'if (this.#authorizer.cachedRefusal(needsOfGet, request)',
        replace: 'if (!request.isChecked && this.#authorizer.cachedRefusal(needsOfGet, request)',
      },
    ],
  },
  {
    id: 'expiry-quota',
    title: "an expiry does not free a folder's quota",
    breaks: ['quota'],
    edits: [
      {
        file: `${MACHINE}/keys/keyspace.ts`,
        find: 'this.features.keyUsageChanged(loadedKey.namespace, keyGrowthOf(loadedKey, undefined));',
        replace:
          "if (cause !== 'expire') this.features.keyUsageChanged(loadedKey.namespace, keyGrowthOf(loadedKey, undefined));",
      },
    ],
  },
  {
    id: 'dead-range',
    title: 'a put does not split a dead range',
    breaks: ['once', 'watch'],
    edits: [
      {
        file: `${MACHINE}/dead-ranges/tracked-store.ts`,
        find: 'this.deadRanges.recordValue(versionKey);',
        replace: '',
      },
    ],
  },
  {
    id: 'paged-push-out',
    title: 'a new entry pushes the last one out of a view that has grown',
    breaks: ['watch'],
    edits: [
      {
        file: `${CLIENT}/live/view/pager.ts`,
        find: '(kept ?? 0) + 1',
        replace: 'this.#shown?.state.entries.length ?? 0',
      },
    ],
  },
  {
    id: 'window-refill',
    title: 'a window does not refill after an expiry',
    breaks: ['watch'],
    edits: [
      {
        file: `${SERVICE}/watch/window/window-watch.ts`,
        find: 'before.freePlaces > 0 ||',
        replace:
          "before.freePlaces > 0 || watched.changes.some(({ record }) => record.cause === 'expire') ||",
      },
    ],
  },
  {
    id: 'retry-key',
    title: 'a retry draws a new idempotency key',
    breaks: ['once', 'definite-error'],
    edits: [
      {
        file: `${CLIENT}/http/retrying-call.ts`,
        find: 'this.#idempotencyKey ??= idempotencyKey(',
        replace: 'this.#idempotencyKey = idempotencyKey(',
      },
    ],
  },
  {
    id: 'later-pages',
    title: 'later pages of a listing read the present',
    breaks: ['once'],
    edits: [
      {
        file: `${SERVICE}/operations/listings/list.ts`,
        find: 'pageOf(queryRun, { ...query, at, resumeAt }',
        replace: 'pageOf(queryRun, { ...query, resumeAt }',
      },
    ],
  },
  {
    id: 'last-sum',
    title: 'merged increments all return the last sum',
    breaks: ['once'],
    edits: [
      { file: `${CLIENT}/keys/increments.ts`, find: '(sum += amount)', replace: 'sum + total' },
    ],
  },
  {
    id: 'create-in-transaction',
    title: '`create` is not enforced in a transaction',
    breaks: ['once', 'rights'],
    edits: [
      {
        file: `${SERVICE}/access/rights/creation.ts`,
        find: 'if (compares.length === 0) return undefined;',
        replace: 'return undefined;',
      },
    ],
  },
  {
    id: 'removed-later',
    title: 'a read of the past skips keys that were removed later',
    breaks: ['once', 'watch'],
    edits: [
      {
        file: `${MACHINE}/dead-ranges/range-skipper.ts`,
        find: 'range.since > this.#revision ? this.#nextRemovedLater(position) : undefined',
        replace: 'undefined',
      },
    ],
  },
  {
    id: 'reader-transaction',
    title: "a reader's transaction succeeds if any of its comparisons holds",
    breaks: ['once'],
    edits: [
      {
        file: `${SERVICE}/kv/read-only-transaction.ts`,
        find: 'const succeeded = failed.length === 0;',
        replace: 'const succeeded = failed.length < Math.max(request.compares.length, 1);',
      },
    ],
  },
  {
    id: 'old-watch',
    title: 'the watch of a guest may begin before its horizon',
    breaks: ['history'],
    edits: [
      {
        file: `${SERVICE}/watch/current-watch.ts`,
        find: 'const isWithinWatch = this.#underlyingWatch !== undefined;',
        replace: 'const isWithinWatch = true;',
      },
    ],
  },
  {
    id: 'old-version',
    title: 'a guest gets a version from before its horizon, if the key still exists',
    breaks: ['history'],
    edits: [
      {
        file: `${SERVICE}/access/history/guarded-history.ts`,
        find: 'kept.entry.modRevision <= atRevision ? kept : refusal',
        replace: 'kept.entry.modRevision > 0 ? result : refusal',
      },
    ],
  },
  {
    id: 'restore-splits-jobs',
    title: 'a restore changes the keys of a job one by one',
    breaks: ['once'],
    age: 'restored',
    edits: [
      {
        file: `${CLIENT}/states/queues.ts`,
        find: 'if (this.folders.size === 0) return undefined;',
        replace: 'if (this.folders.size >= 0) return undefined;',
      },
    ],
  },
  {
    id: 'restore-shortens-expiry',
    title: 'a restore gives a key its earlier expiry, although it was extended since',
    breaks: ['once'],
    age: 'restored',
    edits: [
      {
        file: `${CLIENT}/states/key-decision.ts`,
        find: 'outlivesWanted ? present : wanted',
        replace: 'wanted',
      },
    ],
  },
  {
    id: 'restore-deletes-first',
    title: 'a restore deletes a key before it writes the old value',
    breaks: ['once', 'watch'],
    age: 'restored',
    edits: [
      {
        file: `${RESTORE}/cluster-commits.ts`,
        find: 'if (restored === undefined)\n    return (await',
        replace:
          "if (restored && expected > 0) return (await writeIf(client, { kind: 'delete', ...target }, 'deleted'), false);\n  if (restored === undefined)\n    return (await",
      },
    ],
  },
  {
    id: 'lost-running-job',
    title: '`queue.get` does not find a job that a worker has claimed',
    breaks: ['once'],
    edits: [
      {
        file: `${CLIENT}/coordination/queue/jobs.ts`,
        find: 'tx.getJob(queue, id)',
        replace: "tx.getJob(queue, id).then((job) => (job?.state === 'running' ? undefined : job))",
      },
    ],
  },
  {
    id: 'present-total',
    title: 'the `totalCount` beside a page counts the present',
    breaks: ['once'],
    edits: [
      {
        file: 'apps/gateway/src/graphql/graphql-context.ts',
        find: '...pagePoint,',
        replace: '',
      },
    ],
  },
  {
    id: 'range-misses-delete',
    title: 'a condition on a range does not notice that a key is gone',
    breaks: ['once'],
    edits: [
      {
        file: `${MACHINE}/transactions/range-condition.ts`,
        find: 'count === condition.count',
        replace: 'count <= condition.count',
      },
    ],
  },
  {
    id: 'patch-drops-lease',
    title: 'a patch takes a key off its lease',
    breaks: ['once'],
    edits: [
      {
        file: `${MACHINE}/commands/patch.ts`,
        find: 'contentType, tags, ttlMs };',
        replace:
          "contentType, tags, ttlMs: oldRecord.lease && ttlMs === 'keep' ? undefined : ttlMs };",
      },
    ],
  },
  {
    id: 'later-reads',
    title: 'the later reads of `transact` see the present, if they share a request',
    breaks: ['once'],
    edits: [
      {
        file: `${CLIENT}/coordination/snapshot.ts`,
        find: "'BatchGet', { keys, revision }",
        replace: "'BatchGet', { keys }",
      },
    ],
  },
  {
    id: 'forgotten-return',
    title: 'a job whose handler returns is not remembered as done',
    breaks: ['once'],
    edits: [
      {
        file: `${CLIENT}/coordination/queue/running-jobs.ts`,
        find: 'hasCompleted ? undefined : done',
        replace: 'hasCompleted ? undefined : { ...done, writes: [] }',
      },
    ],
  },
  {
    id: 'present-ids',
    title: 'a GraphQL listing of the past has the ids of the present',
    breaks: ['fields'],
    edits: [
      {
        file: 'apps/gateway/src/graphql/resolvers/query-resolver.ts',
        find: '(readsPast(args) || Boolean(args.after))',
        replace: 'Boolean(args.after)',
      },
    ],
  },
];
