/** Analytics in the public API. */
import type { ApiFeature } from '@kvstore/service';
import { analyticsHandlers } from './handlers.ts';
import { KeySampler } from './key-sampler.ts';

export const analyticsApi = {
  handlers: analyticsHandlers,
  open: () => ({ keyMonitor: new KeySampler() }),
} satisfies ApiFeature;
