/** config: the command-line parser, and the options of every service in one table: flags, variables and `kvstore.yaml`. */
export { REMOVED_OPTIONS } from './removed-options.ts';
export {
  asksForHelp,
  checkPositionals,
  conflictingOptionsError,
  readArguments,
  UsageError,
  parseWholeNumber,
} from './arguments.ts';
export type { Arguments, Option, Options } from './arguments.ts';
export {
  BACKUP_CLAIM_FILE,
  hasBackups,
  inheritBackups,
  refuseLostAudit,
  refuseLostBackupOptions,
  refuseLostBackups,
} from './lost-settings.ts';
export type { GrowthPlan } from './capacity-plan.ts';
export type { ServiceProgram } from './common-flags.ts';
export { configHelp } from './config-help.ts';
export { wrapText } from './wrap-text.ts';
export { type ConfigTopic, configTopics } from './config-topics.ts';
export { loadConfig, processSources } from './config-loader.ts';
export type { ConfigOutcome } from './config-loader.ts';
export { configTable, CORE_OPTIONS, describeConfig } from './config-table.ts';
export type { Config, ConfigField } from './config-table.ts';
export { hasEncryption } from './encryption-options.ts';
export { Fields, TLS_FIELDS } from './fields.ts';
export { keptByNpm } from './kept-by-npm.ts';
export type { OtelSettings } from './otel/tracing-options.ts';
export { oddFolderNotice } from './path-value.ts';
export { flagOf } from './config-table.ts';
export { variableOf } from './config-table.ts';
export {
  BEFORE_RECOVERY_PREFIX,
  memberFolders,
  refuseStoreBeside,
  unservedDataWarning,
  RECOVERED_FOLDER,
  REMOVED_NODES_FOLDER,
  RESTORING_FOLDER,
} from './data-beside.ts';
export { keepDataOutOfGit } from './data-git-ignore.ts';
export { FORMER_SECRET_INFIX, STANDALONE_FOLDER } from './data-beside.ts';
export { pathValue } from './path-value.ts';
export { decodeSecret, secretFault } from './secret-file.ts';
export { serviceLinkFault } from './service-links.ts';
export type { ValueFault } from './value-fault.ts';
export type { ConfigSources } from './config-loader.ts';
export { refuseClusterFlags, standaloneFlagWarning, unusedFlagWarnings } from './unused-flags.ts';
