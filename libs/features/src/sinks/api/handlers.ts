/** The operations of the feed and of sinks. Their code is loaded with the first request. */
import type { Handlers } from '../../../../service/src/operations/operation.ts';

const admin = () => import('./sink-admin.ts');

export const sinkHandlers = {
  Changes: async (...call) => (await import('./changes.ts')).changes(...call),
  SinkAdd: async (...call) => (await admin()).add(...call),
  SinkGet: async (...call) => (await admin()).get(...call),
  SinkList: async (...call) => (await admin()).list(...call),
  SinkPause: async (...call) => (await admin()).pause(...call),
  SinkResume: async (...call) => (await admin()).resume(...call),
  SinkRemove: async (...call) => (await admin()).remove(...call),
} satisfies Pick<Handlers, 'Changes' | Extract<keyof Handlers, `Sink${string}`>>;
