/**
 * sinks: the feed of changes, and its delivery to receivers outside the store. `Feed` reads pages after
 * a cursor, and `Dispatcher` claims sinks and runs a `Delivery` for each. See DESIGN.md.
 */
export {
  type Cursor,
  cursorAfter,
  cursorText,
  isAhead,
  isInSnapshot,
  parseCursor,
} from '../../features/src/sinks/worker/cursor.ts';
export { configuredDestinations } from '../../features/src/sinks/worker/destinations/configured.ts';
export { Dispatcher } from '../../features/src/sinks/worker/dispatcher.ts';
export {
  clusterOf,
  type ExpiryLimit,
  Feed,
  type FeedEvent,
  type FeedRange,
  type Page,
  type Refusal,
} from '../../features/src/sinks/worker/feed.ts';
export {
  decodeSink,
  encodeSink,
  fromSnapshot,
  hasGap,
  movedTo,
  PULL,
  resynced,
  type Sink,
  sinkId,
} from '../../features/src/sinks/worker/sink.ts';
