/**
 * Live data over GraphQL, for Apollo Client, urql, graphql-ws and graphql-sse. This module imports
 * none of them.
 */
export { type KeyEvent, LiveView, type WatchChange } from '../live/graphql/live-view.ts';
export { resuming } from '../live/graphql/resuming.ts';
export type { ResumingHooks, SubscriptionClient } from '../live/graphql/resuming-subscription.ts';
export { codegenScalars } from '../live/graphql/scalars.ts';
export { sharedView } from '../live/graphql/shared-view.ts';
export type { PagedSnapshot, PagedView } from '../live/view/paged-view.ts';
export type { ViewSnapshot } from '../live/view/source.ts';
export type { View } from '../live/view/view.ts';
