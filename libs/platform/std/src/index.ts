/**
 * std: what all layers use. Assertions, names and positions, bytes, checksums, seeded randomness,
 * and the ports for time and files. Pure: no `node:*` or dependency except for checksums, and no
 * global state except memoization caches.
 */
export {
  hostPort,
  httpOrigin,
  isLoopback,
  LISTEN_BACKLOG,
  parseHostPort,
  parseHttpOrigin,
  reachableHost,
  withoutBrackets,
} from './address.ts';
export { assert, assertNever, InvariantError } from './assert.ts';
export { crash, crashIfInvariant } from './crash.ts';
export { Backoff, backoffMs } from './backoff.ts';
export { type ByteParts, joinParts, partsLength, partsOf } from './byte-parts.ts';
export { InFlightMap } from './in-flight-map.ts';
export { ESCAPED_INPUT_BYTES_MAX, escapeForJson } from './json-escape.ts';
export { copyFromShared } from './shared-copy.ts';
export { pooledBytes, pooledCopy } from './byte-pool.ts';
export { ByteReader } from './byte-reader.ts';
export { ByteWriter, compareBytes, DecodeError, equalBytes, plainBytes } from './bytes.ts';
export { Field } from './field.ts';
export {
  checked,
  constant,
  converted,
  copied,
  emptyAsNone,
  type Layout,
  layout,
  list,
  listToEnd,
  oneOf,
  optional,
  type Struct,
  struct,
  type StructValue,
  type Union,
  union,
  type UnionValue,
  unnamedAsNone,
  type ValueOf,
  type Variant,
  variant,
  zeroAsNone,
} from './layout.ts';
export { EMPTY_TAIL, type Tagged, tagged, type Tail, tail, type TailValue } from './tail.ts';
export { nextChain } from './chain.ts';
export { Alarm } from './alarm.ts';
export type { Clock, Timer, Timers } from './clock.ts';
export { crc32c } from './crc32c.ts';
export type { Disk, DiskFile } from './disk.ts';
export {
  asDiskError,
  DiskError,
  isShortage,
  lacksDescriptors,
  lacksDiskSpace,
  systemCodeOf,
} from './disk-error.ts';
export type { DiskErrorCode } from './disk-error.ts';
export { editDistance, nearestName } from './edit-distance.ts';
export { type ClassOf, Instances } from './instances.ts';
export { nearestCommand } from './nearest-command.ts';
export { Semaphore } from './semaphore.ts';
export { ApplyProgress } from './apply-progress.ts';
export { SharedCount } from './shared-count.ts';
export { aboutField, fieldsIn, type Phrase, phrase, spell } from './phrase.ts';
export { plural } from './plural.ts';
export { sizeText } from './size-text.ts';
export { columnWidths, textTable } from './text-table.ts';
export {
  chain,
  isCount,
  isNodeId,
  LOG_START,
  logIndex,
  logTimeMs,
  nodeId,
  revision,
  term,
} from './identity.ts';
export type {
  Chain,
  LogIndex,
  LogPosition,
  LogTimeMs,
  NodeId,
  Revision,
  Term,
} from './identity.ts';
export { prefixEnd, sharesPrefix } from './key-prefix.ts';
export { SeededRandom } from './random.ts';
export type { Random } from './random.ts';
export {
  markCalledByKvstore,
  COMPOSE_CLUSTER,
  isCalledByKvstore,
  isInCompose,
  isLaunchedByStart,
  programLine,
  STARTED_VARIABLES,
} from './program-line.ts';
export { certificateOption, shellWord, tokenOption } from './shell-word.ts';
export { decodeLine, decodeText, encodingByMark, MARK_BYTES_MAX } from './text.ts';
export { clientTokenIn, tokensIn } from './token-text.ts';
export { foldUsername, isUsername, USERNAME_FORM } from './username.ts';
export { decodeName, decodeUtf8, encodeName, encodeUtf8 } from './utf8.ts';
export { DURATION_FORMS, parseDuration } from './values/duration-text.ts';
export { isWeekday, normalizeTimestamp } from './values/time-spellings.ts';
export {
  type DateTimeReading,
  isDate,
  parseTime,
  readDateTime,
  TIME_FORMS,
} from './values/time-text.ts';
export {
  BYTES_TYPE,
  foreignCharsetOf,
  JSON_TYPE,
  kindOfType,
  kindOfValue,
  TEXT_TYPE,
} from './values/value-kind.ts';
export { xxh32 } from './xxh32.ts';
export { zstdFrames } from './zstd-frames.ts';
export { manualPage } from './manual-page.ts';
export { skipJsonSpace, skipJsonString, skipJsonValue, visitJsonMembers } from './json-text.ts';
export { type ExactNumber, isExactNumber, parseExactJson, WHOLE_TEXT } from './parse-json-text.ts';
export { type Share, ShareUsage } from './share.ts';
export { ByteSemaphore, type Permit } from './byte-semaphore.ts';
export { roughDuration } from './rough-duration.ts';
export { addressWithoutSecrets } from './address-without-secrets.ts';
export { JointQuorum } from './quorum/joint.ts';
export type { VoteResult } from './quorum/majority.ts';
