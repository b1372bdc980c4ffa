/** The operations of analytics. Their code is loaded with the first request. */
import type { Handlers } from '@kvstore/service';

export const analyticsHandlers = {
  Usage: async (...call) => (await import('./usage.ts')).usage(...call),
  Aggregate: async (...call) => (await import('./aggregate.ts')).aggregate(...call),
  HotKeys: async (...call) => (await import('./hot-keys.ts')).hotKeys(...call),
} satisfies Pick<Handlers, 'Usage' | 'Aggregate' | 'HotKeys'>;
