/** Analytics in the public API. */
import { analyticsHandlers, type ApiFeature } from '@kvstore/service';

export const analyticsApi = {
  handlers: analyticsHandlers,
} satisfies ApiFeature;
