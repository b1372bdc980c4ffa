/** The feed, its cursor, stored sinks and the holds of standbys. See ../DESIGN.md. */
export { type Cursor, cursorAfter, cursorText, isAhead, isCursor, isInSnapshot } from './cursor.ts';
export { ownerOf, currentRevisionQuery, ownerAccessCheck } from './feed-access.ts';
export {
  type ExpiryLimit,
  Feed,
  type FeedEvent,
  type FeedParts,
  type FeedRange,
  type Page,
  type Refusal,
} from './feed.ts';
export {
  type Contact,
  contactsOf,
  heldCursor,
  type Hold,
  holdsByName,
  type NamedContact,
} from './holds.ts';
export { compacted, throwSinkNotFound, rangeOf, sinkName, SinkRequest } from './sink-request.ts';
export { destinationsOf, SinkWorker } from './sink-worker.ts';
export {
  decodeSink,
  encodeSink,
  fromSnapshot,
  hasGap,
  isPausedByRollback,
  movedTo,
  type Problem,
  PULL,
  resynced,
  type Sink,
  sinkId,
  type SinkSettings,
} from './sink.ts';
export { isContactDue, silentStandbyText } from './standby-contact.ts';
export { levelWarning, phaseOf, warningsOfDefinition } from './standby-levels.ts';
