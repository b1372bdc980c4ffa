/** Quotas in the public API. */
import type { ApiFeature } from '@kvstore/service';
import { quotaHandlers } from './handlers.ts';
import { quotaStatus } from './quota-status.ts';

export const quotasApi = {
  handlers: quotaHandlers,
  docs: { group: 'Limits' },
  status: (nodes) => ({ quotas: quotaStatus(nodes) }),
} satisfies ApiFeature;
