/** The change feed and sinks in the public API. */
import { type ApiFeature, sinkHandlers } from '@kvstore/service';

export const sinksApi = {
  handlers: sinkHandlers,
} satisfies ApiFeature;
