/** All commands that talk to a store, and how a command line selects one. */
import { type ClientCommand, API_OPERATIONS } from './client-command.ts';
import { advise } from './commands/advise.ts';
import { analyticsCommands } from './commands/analytics.ts';
import { activeCommands } from './commands/active.ts';
import { auditVerify } from './commands/audit.ts';
import { backupCommands } from './commands/backups.ts';
import { callCommands } from './commands/calls.ts';
import { generateCommand } from './commands/declared.ts';
import { encryptionCommands } from './commands/encryption.ts';
import { indexCommands } from './commands/indexes.ts';
import { init } from './commands/init.ts';
import { keyCommands } from './commands/keys.ts';
import { listingCommands } from './commands/listings.ts';
import { mirrorCommands } from './commands/mirrors.ts';
import { overviewCommands } from './commands/overview.ts';
import { programCommands } from './commands/programs.ts';
import { queueCommands } from './commands/queues.ts';
import { quotaCommands } from './commands/quotas.ts';
import { workLimitCommands } from './commands/work-limit.ts';
import { restore } from './commands/restore.ts';
import { schemaCommands } from './commands/schemas.ts';
import { seriesCommands } from './commands/series.ts';
import { sinkCommands } from './commands/sinks.ts';
import { transferCommands } from './commands/transfers.ts';
import { traverse } from './commands/traverse.ts';
import { userCommands } from './commands/users.ts';
import { watch } from './commands/watch.ts';
import { apply } from './folders/apply.ts';
import { revert } from './folders/revert.ts';

const dedicatedCommands: readonly ClientCommand[] = [
  ...keyCommands,
  ...listingCommands,
  ...indexCommands,
  ...analyticsCommands,
  ...seriesCommands,
  watch,
  ...programCommands,
  ...queueCommands,
  ...transferCommands,
  apply,
  revert,
  ...overviewCommands,
  advise,
  init,
  ...backupCommands,
  restore,
  ...encryptionCommands,
  auditVerify,
  ...callCommands,
  ...userCommands,
  ...quotaCommands,
  ...workLimitCommands,
  ...schemaCommands,
  traverse,
  ...sinkCommands,
  ...mirrorCommands,
  ...activeCommands,
];

/**
 * One generated command for each API operation that no dedicated command covers. Built lazily,
 * because most invocations do not need them.
 */
let generatedCommands: readonly ClientCommand[] | undefined;

export function allClientCommands(): readonly ClientCommand[] {
  const covered = new Set(dedicatedCommands.flatMap(({ operations }) => operations));
  generatedCommands ??= API_OPERATIONS.filter((name) => !covered.has(name)).map((name) =>
    generateCommand(name as Parameters<typeof generateCommand>[0]),
  );
  return [...dedicatedCommands, ...generatedCommands];
}

/** `words` starts with the command name, which is one or two words long. */
export function clientCommandOf(words: readonly string[]): ClientCommand | undefined {
  const [name = '', second = ''] = words;
  const oneWordCommand = dedicatedCommands.find((each) => each.name === name);
  // `lock` is both a command (`lock NAME -- COMMAND`) and the first word of two-word commands. Only
  // `--` tells them apart.
  const isOneWordCommand =
    oneWordCommand !== undefined && (name !== 'lock' || words.includes('--'));
  if (isOneWordCommand) return oneWordCommand;
  const all = allClientCommands();
  return (
    all.find((each) => each.name === `${name} ${second}`) ?? all.find((each) => each.name === name)
  );
}
