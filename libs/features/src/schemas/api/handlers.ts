/** The operations of schemas. Their code is loaded with the first request. */
import type { Handlers } from '@kvstore/service';

const admin = () => import('./schema-admin.ts');
const checks = () => import('./schema-checks.ts');

export const schemaHandlers = {
  SchemaSet: async (...call) => (await admin()).set(...call),
  SchemaGet: async (...call) => (await admin()).get(...call),
  SchemaList: async (...call) => (await admin()).list(...call),
  SchemaDelete: async (...call) => (await admin()).remove(...call),
  SchemaCheck: async (...call) => (await checks()).check(...call),
  SchemaValidate: async (...call) => (await checks()).validate(...call),
  SchemaValidateBatch: async (...call) => (await checks()).validateBatch(...call),
} satisfies Pick<Handlers, Extract<keyof Handlers, `Schema${string}`>>;
