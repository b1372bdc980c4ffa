/** Seeded bugs of the sequencer, the replica, the state machine and the client. */
import type { Mutant } from './mutant.ts';

export const SERVICE_MUTANTS: readonly Mutant[] = [
  {
    id: 'M34',
    title: 'time is the local clock instead of log time',
    edits: [
      {
        file: 'libs/storage/replica/src/applied-state.ts',
        find: 'this.#applier.apply(entry, content)',
        replace: 'this.#applier.apply(entry, content, this.#options.clock.wallMs())',
      },
      {
        file: 'libs/storage/replica/src/applier.ts',
        find: 'apply(entry: LogEntry, content?: EntryContent): Applied {',
        replace:
          'apply(entry: LogEntry, content: EntryContent | undefined, nowMs: number): Applied {',
      },
      {
        file: 'libs/storage/replica/src/applier.ts',
        find: 'this.#applyContent(entry, decoded)',
        replace: 'this.#applyContent(entry, { ...decoded, stamp: decoded.stamp && nowMs })',
      },
    ],
  },
  {
    id: 'B80',
    title: 'a follower believes a commit notice without looking for the entry in its log',
    edits: [
      {
        file: 'libs/consensus/raft/src/raft-node.ts',
        find: 'if (log.termAt(index) !== term) return false;',
        replace: '',
      },
    ],
    options: ['--own-storages'],
  },
  {
    id: 'B81',
    title: 'a follower feeds its storage beyond the end of a commit notice',
    edits: [
      {
        file: 'libs/consensus/sequencer/src/storages/storage-feed.ts',
        find: 'index <= notice.lastIndex; index++',
        replace: '; index++',
      },
    ],
    options: ['--own-storages'],
  },
  {
    id: 'M36',
    title: 'a batch that is there already is applied again',
    edits: [
      {
        file: 'libs/model/state-machine/src/sessions/session-table.ts',
        find: 'if (stored !== undefined) return stored.slice();\n    }\n    const doneBelow',
        replace: '}\n    const doneBelow',
      },
    ],
  },
  {
    id: 'B95',
    title: 'the memory of a reply is reused after it was sent as a value',
    edits: [
      {
        file: 'libs/storage/replica/src/read-server.ts',
        find: 'this.#reply(message, ReadStatus.served, answers);',
        replace:
          'this.#reply(message, ReadStatus.served, answers);\n    for (const each of answers) each.bytes.fill(0);',
      },
    ],
  },
  {
    id: 'M39',
    title: 'a cache decides the order in which batches are applied',
    edits: [
      {
        file: 'libs/model/state-machine/src/state-machine.ts',
        find: 'for (const batch of entry.batches) {',
        replace:
          'const warm = (this as unknown as { warm?: number }).warm ?? 0;\n    (this as unknown as { warm: number }).warm = warm + 1;\n    for (const batch of warm < 5 ? [...entry.batches].reverse() : entry.batches) {',
      },
    ],
  },
  {
    id: 'B3',
    title: 'sessions are kept in memory only',
    edits: [
      {
        file: 'libs/model/state-machine/src/sessions/session-table.ts',
        find: 'this.#store.put(sessionKey(session.id), encodeSession(session));',
        replace: 'encodeSession(session);',
      },
    ],
  },
  {
    id: 'B4',
    title: 'outcomes of batches are kept in memory only',
    edits: [
      {
        file: 'libs/model/state-machine/src/sessions/session-table.ts',
        find: 'const stored = this.#store.get(sessionBatchKey(session.id, batchNo));',
        replace:
          'const stored = (this.#kept ??= new Map<string, Uint8Array>()).get(`${session.id} ${batchNo}`);',
      },
      {
        file: 'libs/model/state-machine/src/sessions/session-table.ts',
        find: 'this.#store.put(sessionBatchKey(session.id, batch.batchNo), outcomes);',
        replace:
          '(this.#kept ??= new Map<string, Uint8Array>()).set(`${session.id} ${batch.batchNo}`, outcomes);',
      },
      {
        file: 'libs/model/state-machine/src/sessions/session-table.ts',
        find: 'readonly #changedSessions: Session[] = [];',
        replace:
          'readonly #changedSessions: Session[] = [];\n  #kept: Map<string, Uint8Array> | undefined;',
      },
    ],
  },
  {
    id: 'B5',
    title: 'entries above the own commit index are served to storages',
    edits: [
      {
        file: 'libs/consensus/sequencer/src/log/committed-log.ts',
        find: 'logIndex(Math.min(status.commitIndex, status.durableIndex))',
        replace: 'logIndex(Math.max(status.commitIndex, status.lastIndex))',
      },
    ],
  },
  {
    id: 'B16',
    title: 'logs are cut at what is committed, whatever storages hold',
    edits: [
      {
        file: 'libs/consensus/sequencer/src/log/log-cutter.ts',
        find: 'Math.min(this.#cutPoint, commitIndex, this.#options.raft.durableIndex)',
        replace: 'Math.min(commitIndex, this.#options.raft.durableIndex)',
      },
    ],
  },
  {
    id: 'B6',
    title: 'live is taken for the guarantee: announcements ask for nothing',
    options: ['--only', 'storage-outage'],
    edits: [
      {
        file: 'libs/storage/replica/src/replica.ts',
        find: 'this.#intake.catchUp.ensureAppliedUpTo(announcement.commitIndex);',
        replace: '',
      },
    ],
  },
  {
    id: 'B7',
    title: 'an entry behind a gap is applied',
    edits: [
      {
        file: 'libs/storage/replica/src/entry-intake.ts',
        find: 'if (live.entry.index === applied.index + 1 && this.#isReadyFor(live.entry)) {',
        replace: 'if (live.entry.index > applied.index && this.#isReadyFor(live.entry)) {',
      },
      {
        file: 'libs/storage/replica/src/applier.ts',
        find: 'if (entry.index !== before.index + 1 || entry.chain !== expected) {',
        replace: 'if (entry.index <= before.index) {',
      },
    ],
  },
  {
    id: 'B8',
    title: 'a refusal takes back every copy of a batch',
    edits: [
      {
        file: 'libs/runtime/cluster-client/src/writer.ts',
        find: "case 'not-leader':\n        batch.possibleLogCopies -= 1;",
        replace: "case 'not-leader':\n        batch.possibleLogCopies = 0;",
      },
    ],
  },
  {
    id: 'B9',
    title: 'a read waits for no index',
    edits: [
      {
        file: 'libs/storage/replica/src/served.ts',
        find: 'return awaited.index <= now.index && awaited.revision <= now.revision;',
        replace: 'return awaited.revision <= now.revision;',
      },
    ],
  },
  {
    id: 'B10',
    title: 'a batch is sent again under a new number',
    edits: [
      {
        file: 'libs/runtime/cluster-client/src/writer.ts',
        find: 'if (batch.committedIndex === undefined) this.#propose(batch);\n    else this.#queryNextStorage(batch, session);',
        replace:
          'if (batch.committedIndex === undefined) {\n      const again = batch.waiting.filter((each) => each !== undefined);\n      this.#removeFromWindow(batch);\n      this.#heldBytes += bytesOf(again);\n      this.#queue.push(...again);\n      this.#gathering.begin();\n    } else this.#queryNextStorage(batch, session);',
      },
    ],
  },
  {
    id: 'B55',
    title: 'who rests with a leader is not woken by those who miss it',
    edits: [
      {
        file: 'libs/consensus/sequencer/src/reads/read-requests.ts',
        find: 'ticker.wake();',
        replace: '',
      },
    ],
  },
  {
    id: 'B56',
    title: 'writes are taken before a majority was asked what time it is',
    edits: [
      {
        file: 'libs/consensus/sequencer/src/proposals/proposer.ts',
        find: 'if (clockMonitor.mustDelayWrites || this',
        replace: 'if (this',
      },
    ],
  },
  {
    id: 'B57',
    title: 'log time follows the clock of the leader alone',
    edits: [
      {
        file: 'libs/consensus/sequencer/src/sequencer.ts',
        find: 'return this.#storages.majorityWallMs(node, clock.wallMs(), clock.monotonicMs());',
        replace: 'return node && clock.wallMs();',
      },
    ],
  },
  {
    id: 'B58',
    title: 'each operation of a transaction has a revision of its own',
    edits: [
      {
        file: 'libs/model/state-machine/src/transactions/commit.ts',
        find: 'keyspace.inOneRevision(plan.write)',
        replace: 'plan.write()',
      },
    ],
  },
  {
    id: 'B59',
    title: 'a page shows the present instead of the revision of the first page',
    edits: [
      {
        file: 'libs/model/state-machine/src/queries/range.ts',
        find: 'new KeyWalk(store, bounds, this.#readPoint, slice)',
        replace:
          'new KeyWalk(store, bounds, { ...this.#readPoint, revision: Number.MAX_SAFE_INTEGER as Revision }, slice)',
      },
    ],
  },
  {
    id: 'B60',
    title: 'a lease ends when it was to end at first, however often it was kept alive',
    edits: [
      {
        file: 'libs/model/state-machine/src/leases/lease-table.ts',
        find: 'if (end === item.dueAt) return lease;',
        replace: 'if (end >= item.dueAt) return lease;',
      },
    ],
  },
  {
    id: 'B61',
    title: 'a lock is taken from another lease that holds it',
    edits: [
      {
        file: 'libs/gateway/service/src/kv/lock-steps.ts',
        find: "compare: { key, target: 'exists', relation: 'equal', operand: 0 },",
        replace: "compare: { key, target: 'lease', relation: 'not-equal', operand: lease },",
      },
    ],
  },
  {
    id: 'B62',
    title: 'an older copy of a disk takes part as it is',
    options: ['--rewinds'],
    edits: [
      {
        file: 'libs/consensus/sequencer/src/start/disk-starts.ts',
        find: 'return !isSame(known, after) && known.at >= after.at;',
        replace: 'return false;',
      },
    ],
  },
  {
    id: 'M40',
    title: 'a watch goes on at the last revision that was told, not behind it',
    edits: [
      {
        file: 'libs/runtime/cluster-client/src/watch/watcher.ts',
        find: 'revision: Math.min(revision + 1, Number.MAX_SAFE_INTEGER) as Revision, taken: 0',
        replace: 'revision, taken: 0',
      },
      {
        file: 'libs/runtime/cluster-client/src/watch/watcher.ts',
        find: 'if (this.#delivered !== undefined && revision.revision <= this.#delivered) return true;',
        replace: '',
      },
    ],
  },
  {
    id: 'B63',
    title: 'one storage keeps another byte than it was given',
    options: ['--comparisons'],
    edits: [
      {
        file: 'test/sim/world/storage-process.ts',
        find: 'const endEntry = store.endEntry.bind(store);',
        replace: `const endEntry = store.endEntry.bind(store);
  const write = store.put.bind(store);
  store.put = (key, value) => {
    const isWrong = node === 'n2' && key[0] === 1 && value.length > 53;
    // The time at which the key was created.
    write(key, isWrong ? value.map((byte, at) => (at === 32 ? byte ^ 1 : byte)) : value);
  };`,
      },
      {
        file: 'test/sim/invariants/storage-invariants.ts',
        find: 'known === undefined || known.hash === hash',
        replace: 'true',
      },
    ],
  },
];
