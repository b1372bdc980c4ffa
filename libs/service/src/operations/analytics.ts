/** The operations of analytics. Their code is loaded with the first request. */
import type { Handlers } from './operation.ts';

export const analyticsHandlers = {
  Usage: async (...call) => (await import('../analytics/usage.ts')).usage(...call),
  Aggregate: async (...call) => (await import('../analytics/aggregate.ts')).aggregate(...call),
  HotKeys: async (...call) => (await import('../analytics/hot-keys.ts')).hotKeys(...call),
} satisfies Pick<Handlers, 'Usage' | 'Aggregate' | 'HotKeys'>;
