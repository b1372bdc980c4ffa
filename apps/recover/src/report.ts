/** Formats the output of `kvstore recover`. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { STANDALONE_FOLDER } from '@kvstore/config';
import {
  type LogPosition,
  type LogTimeMs,
  plural,
  programLine,
  type Revision,
  shellWord,
} from '@kvstore/std';
import { COMPOSE_START_LINES, composeCommand, isComposeMember } from './compose-advice.ts';
import { formerSecretPath } from './former-secret.ts';
import type { RecoveryNote } from './put-in-place.ts';
import type { RecoverOptions } from './recover-options.ts';
import type { LogReplay } from './rest-of-log.ts';
import type { Survivor } from './survivor.ts';

interface State {
  readonly revision: Revision;
  readonly logTime: LogTimeMs;
}

/** The findings of a recovery. `revision`, `logTime` and `position` describe the recovered state. */
export interface RecoveryFindings extends State {
  readonly survivor: Survivor;
  /** The state of the storage before the log was applied. */
  readonly beforeReplay: State;
  /** The log entries that were applied on top of the storage. Undefined if no log was used. */
  readonly replay: LogReplay | undefined;
  readonly position: LogPosition;
  /** Other voters of the old cluster. */
  readonly otherVoters: readonly string[];
  /** Whether it is certain that no write is missing. */
  readonly hasAllWrites: boolean;
  readonly featureLevel: { readonly before: number; readonly after: number };
  readonly newClusterId: string;
}

export function findingsText(options: RecoverOptions, findings: RecoveryFindings): string {
  const { dataDir, isConfirmed } = options;
  const { survivor, beforeReplay, replay } = findings;
  const { cluster, node, clusterId, folder } = survivor;
  const id = clusterId === undefined ? '' : ` (${clusterId})`;
  const lines = [
    `${join(dataDir, folder)} has the data of ${node} of cluster ${cluster}${id}`,
    `  storage         ${beforeReplay.logTime === 0 ? 'nothing' : `up to ${stateText(beforeReplay)}`}`,
    `  log             ${logText(findings, replay)}`,
    `  may be missing  ${missingText(findings)}`,
    `  feature level   ${levelText(findings)}`,
  ];
  if (!isConfirmed) {
    lines.push(
      'Nothing was changed. Make sure that the other nodes never come back, then create a new cluster from this data:',
      ...confirmingCommands(options, survivor).map((command) => `  ${command}`),
    );
  }
  return `${lines.join('\n')}\n`;
}

export function doneText(dataDir: string, note: RecoveryNote): string {
  const { node, cluster_id: id, folder, aside } = note;
  const secret = formerSecretPath(dataDir, id);
  return [
    `${join(dataDir, folder)} is now ${node} of a new cluster of one node (${id})`,
    `  old data        ${join(dataDir, aside)}: keep it until you have checked the new cluster and backed it up`,
    ...(existsSync(secret)
      ? [
          `  old secret      ${secret}: keep it as long as you keep audit files from before the recovery`,
        ]
      : []),
    ...startLines(dataDir, note),
    '',
  ].join('\n');
}

function startLines(dataDir: string, { cluster, node, folder }: RecoveryNote): readonly string[] {
  if (isComposeMember({ cluster, folder })) return COMPOSE_START_LINES;
  if (folder !== STANDALONE_FOLDER) return [`  start it        with initial_cluster ${node}`];
  // `dev` and `node-1` are the default names, which need no flags.
  const nameFlags = [
    ...(cluster === 'dev' ? [] : ['--cluster', cluster]),
    ...(node === 'node-1' ? [] : ['--node-id', node]),
  ];
  const dataDirFlag = `--data-dir ${shellWord(dataDir)}`;
  return [
    `  start it        ${['kvstore start', dataDirFlag, ...nameFlags].join(' ')}`,
    `  or add members  ${programLine(process.env, 'cluster', 'adopt', dataDirFlag)}`,
    '  before that     unless it has wait_for_init, remove `join` (--join, KVSTORE_JOIN) from its command, unit and kvstore.yaml: it names the lost cluster',
  ];
}

export function interruptedText(dataDir: string): string {
  return [
    `A recovery of ${dataDir} was interrupted. Nothing can start there until it is finished:`,
    `  kvstore recover --data-dir ${shellWord(dataDir)} --yes`,
    '',
  ].join('\n');
}

function levelText({ featureLevel: { before, after } }: RecoveryFindings): string {
  if (after === before) return `stays ${after}, so the version that wrote the data still opens it`;
  return `rises from ${before} to ${after}, so the version that wrote the data cannot open it. To return to that one, recover with it`;
}

function logText(findings: RecoveryFindings, replay: LogReplay | undefined): string {
  if (replay === undefined) return 'not used: writes that only the log had are missing';
  if (replay.entryCount === 0) return 'nothing beyond that';
  const count = plural(replay.entryCount, 'entry', 'entries');
  return (
    `${count} beyond that, up to ${stateText(findings)}. All are kept: they may have been acknowledged, ` +
    'though some may be from writes that failed'
  );
}

function missingText({ otherVoters, logTime, survivor, hasAllWrites }: RecoveryFindings): string {
  if (hasAllWrites) return 'nothing';
  // `founders` lists the nodes that founded the cluster. If the data records none, there may be
  // unknown voters even though `otherVoters` is empty.
  const wasOnlyVoter = otherVoters.length === 0 && survivor.founders.length > 0;
  if (wasOnlyVoter) return `writes after ${timeText(logTime)}`;
  const who = otherVoters.length === 0 ? 'the other nodes' : otherVoters.join(', ');
  return `writes after ${timeText(logTime)} that ${who} acknowledged without this node`;
}

function stateText({ revision, logTime }: State): string {
  return `revision ${revision}, ${timeText(logTime)}`;
}

function timeText(logTime: LogTimeMs): string {
  return new Date(logTime).toISOString();
}

/** The commands that carry out what a run without `--yes` has shown. */
function confirmingCommands(options: RecoverOptions, survivor: Survivor): readonly string[] {
  const flags = flagsOf(options);
  if (isComposeMember(survivor))
    return ['docker compose down', composeCommand(survivor.node, flags)];
  return [
    ['kvstore recover', ...flags, ...(options.isMember ? ['--member'] : []), '--yes'].join(' '),
  ];
}

/** Returns the flags that make another run recover the same data. */
export function flagsOf({
  dataDir,
  from,
  withoutLog,
  isOlderCopy,
}: RecoverOptions): readonly string[] {
  return [
    `--data-dir ${shellWord(dataDir)}`,
    ...(from === undefined ? [] : [`--from ${shellWord(from)}`]),
    ...(withoutLog ? ['--without-log'] : []),
    ...(isOlderCopy ? ['--older-copy'] : []),
  ];
}
