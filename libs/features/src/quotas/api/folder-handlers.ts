/**
 * The quotas for each folder below a prefix. They have operations of their own, because an older
 * gateway would ignore a new field of `QuotaSet`, and replace the quota of the namespace instead.
 */
import type { Draft, FolderQuota, RequestOf } from '@kvstore/api';
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { failure, isFailure } from '@kvstore/contract';
import { type Handlers, refuseField, TimeLeft, validatedNamespace } from '@kvstore/service';
import { type DefinitionId, type FoundDefinition, isKey, utf8Length } from '@kvstore/state-machine';
import { encodeUtf8 } from '@kvstore/std';
import {
  decodeFolderQuota,
  FOLDER_QUOTA_KIND,
  folderQuotaId,
} from '../apply/folders/folder-quota.ts';
import { usedPercent } from '../apply/quota.ts';
import { PERCENT_MAX } from './quota-status.ts';
import { changeLimits, definitionsOf, DELETED_WARNING, readWhenCounted } from './setting.ts';

const PREFIX_BYTES_MAX = 255;

type Operation = `FolderQuota${'List' | 'Get' | 'Set' | 'Delete'}`;

export const folderQuotaHandlers: Pick<Handlers, Operation> = {
  FolderQuotaList: async (_request, context) => {
    const found = await definitionsOf(context).list(FOLDER_QUOTA_KIND, context.timeoutMs);
    return isFailure(found) ? found : { quotas: found.map((each) => documentOf(each)) };
  },

  FolderQuotaGet: async (request, context) => {
    const id = idOf(request);
    const { namespace, name: prefix } = id;
    const folder = request.folder === '' ? undefined : folderPrefixOf(request);
    const time = new TimeLeft(context.timeoutMs);
    const found = await definitionsOf(context).get(id, context.timeoutMs);
    if (found === undefined) {
      const detail = `The namespace ${namespace} has no quota for the folders below ${prefix}. \`kvstore quota list --folders\` shows the existing ones.`;
      return failure('KEY_NOT_FOUND', detail);
    }
    if (isFailure(found)) return found;
    if (folder === undefined) return { quota: documentOf(found) };
    const query = { kind: 'folder-usage', namespace, prefix, folder } as const;
    const answer = await context.client.query(query, LINEARIZABLE, Math.max(time.ms, 1));
    if (isFailure(answer)) return answer;
    const { result } = answer;
    const percent = usedPercent({ limits: decodeFolderQuota(found).limits, ...result });
    const usage = {
      folder: request.folder,
      used_keys: result.keys,
      used_bytes: result.bytes,
      upload_bytes: result.uploadBytes,
      used_percent: Math.min(percent, PERCENT_MAX),
    };
    return { quota: { ...documentOf(found), usage } };
  },

  FolderQuotaSet: async (request, context) => {
    const id = idOf(request);
    // Permissions are written with these, and a quota for such a literal prefix would limit nobody.
    if (/\*|\$\{/.test(id.name))
      refuseField('prefix', 'takes no * or ${claim}: to limit each users/NAME/, set it to users/');
    const time = new TimeLeft(context.timeoutMs);
    const limits = await changeLimits(id, request, time, context);
    if (limits === undefined) {
      return {
        quota: {
          namespace: id.namespace,
          prefix: id.name,
          counting: false,
          warning: DELETED_WARNING,
        },
      };
    }
    if (isFailure(limits)) return limits;
    const found = await readWhenCounted(id, isCounting, time, context);
    if (typeof found === 'string') {
      return { quota: { namespace: id.namespace, prefix: id.name, ...limits, warning: found } };
    }
    // Warn of standbys whose feature level is too low to copy this quota. The feed is imported
    // lazily, so that a gateway does not load it at its start.
    const { warningsOfDefinition } = await import('../../feed/api/index.ts');
    return { quota: documentOf(found, await warningsOfDefinition(context.gateway.client, found)) };
  },

  FolderQuotaDelete: async (request, context) => {
    const done = await definitionsOf(context).delete(idOf(request), undefined, context.timeoutMs);
    return isFailure(done) ? done : { existed: done.existed };
  },
};

function idOf(request: RequestOf<'FolderQuotaDelete'>): DefinitionId {
  const { prefix } = request;
  if (!prefix.endsWith('/') || utf8Length(prefix) > PREFIX_BYTES_MAX) {
    refuseField(
      'prefix',
      `must end with /, as in users/, and have at most ${PREFIX_BYTES_MAX} bytes`,
    );
  }
  return folderQuotaId(validatedNamespace(request), prefix);
}

function folderPrefixOf({ prefix, folder }: RequestOf<'FolderQuotaGet'>): Uint8Array {
  if (folder.includes('/')) {
    refuseField('folder', `is a name without /: for the keys below ${prefix}ann/, pass ann`);
  }
  const bytes = encodeUtf8(`${prefix}${folder}/`);
  return isKey(bytes) ? bytes : refuseField('folder', 'is too long for any key');
}

function isCounting(found: FoundDefinition): boolean {
  return decodeFolderQuota(found).cursor !== undefined;
}

function documentOf(found: FoundDefinition, warnings: readonly string[] = []): Draft<FolderQuota> {
  const { namespace, prefix, limits } = decodeFolderQuota(found);
  const counting = isCounting(found);
  const countingWarning = `The keys below ${prefix} in the namespace ${namespace} are still being counted. The quota is enforced once that is done.`;
  const warning = [...(counting ? [countingWarning] : []), ...warnings].join(' ') || undefined;
  return { namespace, prefix, ...limits, counting, warning };
}
