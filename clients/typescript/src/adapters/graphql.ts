/**
 * Live data over GraphQL, for Apollo Client, urql, graphql-ws and graphql-sse. This module imports
 * none of them.
 */
export { type KeyEvent, LiveView, type WatchChange } from '../graphql/live-view.ts';
export { resuming } from '../graphql/resuming.ts';
export type { ResumingHooks, SubscriptionClient } from '../graphql/resuming-subscription.ts';
export { codegenScalars } from '../graphql/scalars.ts';
export { sharedView } from '../graphql/shared-view.ts';
export type { View, ViewSnapshot } from '../view/view.ts';
