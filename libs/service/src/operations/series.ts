/** The operations of time series. Their code is loaded with the first request. */
import type { Handlers } from './operation.ts';

export const seriesHandlers = {
  SeriesAppend: async (...call) => (await import('../series/append.ts')).append(...call),
  SeriesGet: async (...call) => (await import('../series/read.ts')).read(...call),
  SeriesDelete: async (...call) => (await import('../series/delete.ts')).deleteSamples(...call),
} satisfies Pick<Handlers, 'SeriesAppend' | 'SeriesGet' | 'SeriesDelete'>;
