/** The quotas for folders. Each row can look up the usage of one of its folders. */
import type { KvClient, ReplyOf } from '@kvstore/client';
import { ErrorNotice, Field, Form, Table } from '../parts/controls.tsx';
import { formatBytes, formatCount } from '../parts/format.ts';
import { useAction, useLoaded } from '../parts/hooks.ts';

type FolderQuota = NonNullable<ReplyOf<'FolderQuotaGet'>['quota']>;

const POLL_MS = 10_000;

export function FolderQuotas({ kv }: { kv: KvClient }) {
  const rows = useLoaded(() => kv.call('FolderQuotaList', {}), [kv], POLL_MS).value?.quotas;
  if (!rows?.length) return null;
  return (
    <Table
      title="Quotas for each folder"
      rows={rows}
      idOf={({ namespace, prefix }) => `${namespace} ${prefix}`}
      columns={[
        ['Namespace', ({ namespace }) => namespace],
        ['Prefix', ({ prefix }) => prefix],
        ['#Keys', ({ keys }) => formatCount(keys)],
        ['#Bytes', ({ bytes }) => formatBytes(bytes)],
        ['Usage', (quota) => (quota.counting ? 'counting' : <Usage kv={kv} quota={quota} />)],
      ]}
    />
  );
}

function Usage({
  kv,
  quota: { namespace = '', prefix = '' },
}: {
  kv: KvClient;
  quota: FolderQuota;
}) {
  const action = useAction();
  const describe = async (folder: string): Promise<string> => {
    const { quota } = await kv.call('FolderQuotaGet', { namespace, prefix, folder });
    const {
      used_keys = 0,
      used_bytes = 0,
      upload_bytes = 0,
      used_percent = 0,
    } = quota?.usage ?? {};
    return `${formatCount(used_keys)} keys, ${formatBytes(used_bytes + upload_bytes)}, ${used_percent} %`;
  };
  return (
    <Form onSubmit={({ folder = '' }) => action.run(() => describe(folder))}>
      <Field label={`Folder in ${prefix}`} name="folder" required />
      <button>Show</button>
      <output>{action.notice}</output>
      <ErrorNotice of={action.error} />
    </Form>
  );
}
