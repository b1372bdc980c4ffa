/**
 * Commands that show and change the mirror role of a store, and export the writes that a demoted
 * store may lose.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { KvError, type ReplyOf } from '@kvstore/client';
import { UsageError } from '@kvstore/config';
import { CommandError } from '../../command-error.ts';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { failAfter } from '../partial-failure.ts';
import type { Session } from '../session.ts';
import { changesFrom } from './mirror-export.ts';

type Mirror = NonNullable<ReplyOf<'MirrorStatus'>['mirror']>;

const POLL_MS = 250;
/**
 * The status fields that are left out when the output format is a table. `printMirror` prints
 * `detail` and `plan` separately.
 */
const HIDDEN_FIELDS = new Set([
  'detail',
  'plan',
  'lineage',
  'source_lineage',
  'turn',
  'changed_revision',
  'known_peer',
]);

const status: ClientCommand = {
  name: 'mirror status',
  usage: '',
  operations: ['MirrorStatus'],
  run: async (session) => printMirror(session, await session.kv.call('MirrorStatus', {})),
};

const follow: ClientCommand = {
  name: 'mirror follow',
  usage: '',
  operations: ['MirrorFollow'],
  options: {
    discard: {
      text: "replace this store's keys, even if that loses writes the peer does not have",
    },
    wait: { text: 'wait until all keys are copied, or copying fails' },
    'dry-run': {
      text: "on a demoted store: only list the users and definitions that differ from the peer's",
    },
  },
  async run(session, args) {
    const isDryRun = args.has('dry-run');
    if (isDryRun && args.has('wait')) throw new UsageError('--wait has no effect with --dry-run');
    let reply = await session.kv.call('MirrorFollow', {
      discard: args.has('discard'),
      ...(isDryRun && { dry_run: true }),
    });
    while (args.has('wait') && isStillCopying(reply.mirror)) {
      const { state, detail } = reply.mirror ?? {};
      if (state === 'failing') throw new CommandError(`${detail} The mirror retries automatically`);
      await sleep(POLL_MS);
      reply = await session.kv.call('MirrorStatus', {}).catch(explainLostLogin);
    }
    await printMirror(session, reply);
  },
};

const promote: ClientCommand = {
  name: 'mirror promote',
  usage: '',
  operations: ['MirrorPromote'],
  options: {
    force: {
      text: 'also if the primary is lost; its last writes may be lost too',
    },
    incomplete: { text: 'with --force: proceed even while a full copy is in progress' },
    'skip-sinks': { text: 'do not wait for sinks: those with a backlog need a resync afterwards' },
    'dry-run': { text: 'change nothing, and report what would be waited for or lost' },
  },
  async run(session, args) {
    const request = {
      force: args.has('force'),
      incomplete: args.has('incomplete'),
      skip_sinks: args.has('skip-sinks'),
      dry_run: args.has('dry-run'),
    };
    const call = () => session.kv.call('MirrorPromote', request);
    await printMirror(session, await retryDuringIndexBuilds(call));
  },
};

const demote: ClientCommand = {
  name: 'mirror demote',
  usage: '',
  operations: ['MirrorDemote'],
  options: { 'if-cluster': { value: 'ID', text: 'only if mirror status shows this cluster' } },
  async run(session, args) {
    const cluster = args.text('if-cluster');
    const request = cluster === undefined ? {} : { if_cluster: cluster };
    await printMirror(session, await session.kv.call('MirrorDemote', request));
  },
};

const exportWrites: ClientCommand = {
  name: 'mirror export',
  namespaceHelp: 'not accepted: the export covers all namespaces',
  usage: '',
  operations: [],
  printsTables: false,
  summary:
    'Prints the writes of a former primary that may be missing from the new primary, as JSON lines',
  details:
    'Each line is a change in the format of `kvstore changes`. The output covers all namespaces, in order, and includes large values. Leased keys are left out. Users and definitions that differ in the other region are listed on stderr.',
  options: {
    from: {
      value: 'REVISION',
      text: 'first revision to export; default: uncopied_from or lost_from of mirror status',
    },
  },
  async run(session, args) {
    if (args.has('namespace')) {
      throw new UsageError('--namespace has no effect: mirror export covers all namespaces');
    }
    const { mirror = {} } = await session.kv.call('MirrorStatus', {});
    // A replaced primary that cannot write has not stored its demotion, and has `uncopied_from`.
    if (mirror.role !== 'demoted' && !mirror.uncopied_from) {
      throw new CommandError(
        `the role of this store is ${mirror.role}: run this command on the former primary, after \`kvstore mirror demote\``,
      );
    }
    const from = args.number('from', 1) ?? mirror.uncopied_from ?? mirror.lost_from;
    if (typeof from !== 'number') notice('all writes of this store were copied');
    else await session.output.printJsonLines(changesFrom(session.kv, from), (change) => change);
    await reportDifferingSettings(session);
  },
};

export const mirrorCommands: readonly ClientCommand[] = [
  status,
  follow,
  promote,
  demote,
  exportWrites,
];

/** Formats the mirror line of `kvstore status`. */
export function mirrorLine({ role, state, lag, age_ms: ageMs, detail }: Mirror): string {
  const age = typeof ageMs === 'number' ? `, ${(ageMs / 1_000).toFixed(1)} s old` : '';
  const copying = state ? `, ${state}, lag ${lag ?? 0}${age}` : '';
  return `${role}${copying}${detail ? `. ${detail}` : ''}`;
}

/**
 * A promotion is refused while indexes are being built, which may take longer than one request. So
 * this function retries the call until the builds are done. The primary accepts writes meanwhile.
 */
async function retryDuringIndexBuilds<Reply>(call: () => Promise<Reply>): Promise<Reply> {
  for (let tries = 1; ; tries++) {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof KvError) || error.reason !== 'index-building') throw error;
      if (tries === 1)
        notice('waiting for index builds: `kvstore index list` shows them in each region');
      await sleep(POLL_MS);
    }
  }
}

/**
 * Lists the users and definitions that differ from those of the other region. A dry run of
 * `MirrorFollow` makes that comparison, and changes nothing.
 */
async function reportDifferingSettings({ kv }: Session): Promise<void> {
  try {
    const { mirror } = await kv.call('MirrorFollow', { dry_run: true });
    for (const difference of mirror?.plan?.would_lose ?? []) notice(difference);
  } catch (error) {
    if (!(error instanceof KvError)) throw error;
    notice(`users and definitions were not compared with the other region: ${error.message}`);
  }
}

/** A mirror reports `age_ms`, the age of its data, only once it has copied all keys. */
function isStillCopying(mirror: Mirror | undefined): boolean {
  return Boolean(mirror?.state) && typeof mirror?.age_ms !== 'number';
}

/**
 * A new mirror takes over the users of its primary, which can invalidate this command's credentials
 * while it waits.
 */
function explainLostLogin(error: unknown): never {
  if (!KvError.is(error, 'UNAUTHENTICATED') && !KvError.is(error, 'PERMISSION_DENIED')) {
    failAfter('this store is now a mirror, but its progress cannot be read', error);
  }
  throw new CommandError(
    'this store is now a mirror, and has the users of its primary. To wait for the keys, run the command again as one of those users, without --discard',
  );
}

/**
 * Prints the mirror's status. The reply of a dry run also has a `plan`. If the output format is a
 * table, that plan is printed instead of the status.
 */
async function printMirror(
  { output }: Session,
  { mirror = {} }: ReplyOf<'MirrorStatus'>,
): Promise<void> {
  const { detail, plan } = mirror;
  const tableFields = plan
    ? {
        waits_for: plan.waits_for?.join(' ') || 'nothing',
        would_lose: plan.would_lose?.join(' ') || 'nothing',
      }
    : Object.fromEntries(Object.entries(mirror).filter(([name]) => !HIDDEN_FIELDS.has(name)));
  await output.printDocument(output.isJson ? { ...mirror } : tableFields);
  if (detail) notice(detail);
}
