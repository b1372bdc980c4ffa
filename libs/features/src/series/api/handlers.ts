/** The operations of time series. Their code is loaded with the first request. */
import type { Handlers } from '@kvstore/service';

export const seriesHandlers = {
  SeriesAppend: async (...call) => (await import('./append.ts')).append(...call),
  SeriesGet: async (...call) => (await import('./read.ts')).read(...call),
  SeriesDelete: async (...call) => (await import('./delete.ts')).deleteSamples(...call),
} satisfies Pick<Handlers, 'SeriesAppend' | 'SeriesGet' | 'SeriesDelete'>;
