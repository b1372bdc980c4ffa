/** The feed, its cursor, stored sinks and the holds of standbys. See ../DESIGN.md. */
export {
  type Cursor,
  cursorAfter,
  cursorText,
  FIRST_RUN,
  runOf,
  isAhead,
  isCursor,
  isInSnapshot,
} from './cursor.ts';
export {
  ownerOf,
  currentRevisionQuery,
  ownerAccessCheck,
  ownerAuthorsCheck,
} from './feed-access.ts';
export {
  type ExpiryLimit,
  Feed,
  type FeedEvent,
  type FeedDependencies,
  type FeedRange,
  type Page,
  type AccessCheck,
} from './feed.ts';
export {
  type Contact,
  contactsOf,
  lowestStandbyCursor,
  type Hold,
  holdsByName,
  type NamedContact,
} from './holds.ts';
export {
  throwCompacted,
  throwSinkNotFound,
  rangeOf,
  validatedSinkName,
  SinkRequest,
} from './sink-request.ts';
export { destinationsOf, SinkWorker } from './sink-worker.ts';
export {
  decodeSink,
  encodeSink,
  restartedFromSnapshot,
  hasGap,
  isLost,
  isPausedByRollback,
  movedTo,
  type Problem,
  PULL,
  type PlacedRecord,
  type Receipt,
  resynced,
  type Sink,
  sinkId,
  type SinkSettings,
  withAnyReceiver,
} from './sink.ts';
export { isContactDue, silentStandbyText } from './standby-contact.ts';
export { levelWarning, phaseOf, warningsOfDefinition } from './standby-levels.ts';
