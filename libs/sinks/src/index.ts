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
} from './cursor.ts';
export { configuredDestinations } from './destinations/configured.ts';
export { Dispatcher } from './dispatcher.ts';
export {
  clusterOf,
  type ExpiryLimit,
  Feed,
  type FeedEvent,
  type FeedRange,
  type Page,
  type Refusal,
} from './feed.ts';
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
} from './sink.ts';
