/** The change feed and sinks in the public API. Their code is loaded with the first request. */
import type { ApiFeature, Handlers } from '@kvstore/service';

const admin = () => import('./sink-admin.ts');

const handlers = {
  Changes: async (...call) => (await import('./changes.ts')).changes(...call),
  SinkAdd: async (...call) => (await admin()).add(...call),
  SinkGet: async (...call) => (await admin()).get(...call),
  SinkList: async (...call) => (await admin()).list(...call),
  SinkPause: async (...call) => (await admin()).pause(...call),
  SinkResume: async (...call) => (await admin()).resume(...call),
  SinkRemove: async (...call) => (await admin()).remove(...call),
} satisfies Pick<Handlers, 'Changes' | Extract<keyof Handlers, `Sink${string}`>>;

export const sinksApi = {
  handlers,
  docs: {
    group: {
      name: 'Sinks',
      description: 'Deliver changes to webhooks, brokers and consumers.',
      after: 'Leases',
    },
    pathParameters: { 'sinks/name': 'The name of a sink.' },
  },
  traits: { Changes: { isLongRunning: true, reservesMemory: true } },
  readStatus: async (context) => (await import('./sink-status.ts')).sinkStatus(context),
} satisfies ApiFeature;
