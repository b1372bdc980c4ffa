/** Quotas in the public API. */
import type { ApiFeature } from '@kvstore/service';
import { folderQuotaHandlers } from './folder-handlers.ts';
import { quotaHandlers } from './handlers.ts';
import { quotaStatus } from './quota-status.ts';

export const quotasApi = {
  handlers: { ...quotaHandlers, ...folderQuotaHandlers },
  docs: {
    group: {
      name: 'Quotas',
      description: 'Limit how much a namespace, or each of its folders, may hold.',
      after: 'Limits',
    },
  },
  status: (nodes) => ({ quotas: quotaStatus(nodes) }),
} satisfies ApiFeature;
