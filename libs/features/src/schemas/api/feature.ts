/** Schemas in the public API. */
import { type ApiFeature, schemaHandlers } from '@kvstore/service';

export const schemasApi = {
  handlers: schemaHandlers,
  traits: { SchemaCheck: { audit: { isRead: true } } },
} satisfies ApiFeature;
