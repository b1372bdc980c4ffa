/**
 * Shows the space usage of a namespace as a treemap, and the hottest keys as bars. The URL holds
 * the selected folder.
 */
import type { KvClient, Usage } from '@kvstore/client';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { type Address, addressOf, linkTo } from '../keys/address.ts';
import { Breadcrumbs, FolderForm } from '../keys/folder-choice.tsx';
import { ErrorNotice, Table } from '../parts/controls.tsx';
import { formatBytes, formatCount, plural } from '../parts/format.ts';
import { useLoaded } from '../parts/hooks.ts';
import { defaultKeyRange, hasPermission } from '../permissions.ts';
import type { ViewProps } from '../session.ts';
import { tilesOf } from './treemap.ts';

const GROUPS_MAX = 20;
const HOT_KEYS_POLL_MS = 2_000;

const usageLink = (folderAddress: Parameters<typeof linkTo>[0]): string =>
  linkTo(folderAddress).replace('#keys', '#usage');

export function UsageView({ session: { kv, access: permissions }, query }: ViewProps) {
  const folderAddress = addressOf(query, defaultKeyRange(permissions));
  // The count is part of the section's `key`. Raising it remounts `Sizes`, which measures the same
  // folder again.
  const [refreshCount, setRefreshCount] = useState(0);
  const namespaces = useLoaded(() => kv.call('Namespaces', {}), [kv]);
  const measure = (folder: Address): void => {
    const link = usageLink(folder);
    if (link === usageLink(folderAddress)) setRefreshCount(refreshCount + 1);
    location.hash = link;
  };
  return (
    <>
      <section key={`${refreshCount} ${usageLink(folderAddress)}`}>
        <FolderForm
          address={folderAddress}
          namespaces={namespaces.value}
          submitLabel="Measure"
          onFolder={measure}
        />
        <div class="path">
          <Breadcrumbs address={folderAddress} linkOf={usageLink} />
        </div>
        <Sizes kv={kv} address={folderAddress} />
      </section>
      {hasPermission(permissions, 'cluster:read') && <HotKeys kv={kv} />}
    </>
  );
}

function Sizes({
  kv,
  address: { namespace, prefix, separator },
}: {
  kv: KvClient;
  address: Address;
}) {
  // A scan can take long, so abort it when the user leaves the view.
  const scanAborter = useMemo(() => new AbortController(), []);
  useEffect(() => () => scanAborter.abort(), []);
  const options = { delimiter: separator, limit: GROUPS_MAX, signal: scanAborter.signal };
  const { value: usage, error } = useLoaded(
    () => kv.namespace(namespace).usage(prefix, options),
    [kv],
  );
  if (usage === undefined)
    return error ? <ErrorNotice of={error} /> : <p class="faint">Counting…</p>;
  const rows = [...usage.groups, ...othersOf(usage)].map(({ name, folder, ...size }) => {
    // `othersOf` sums the groups beyond `GROUPS_MAX` into one group without a name.
    const isOthers = name === '';
    const label = isOthers ? '(others)' : name.slice(prefix.length) || name;
    const browserTarget = isOthers ? { prefix } : { key: name };
    const href = folder
      ? usageLink({ namespace, separator, prefix: name })
      : linkTo({ namespace, separator, ...browserTarget });
    return { ...size, name, label, href };
  });
  const tiles = tilesOf(
    rows.map((row) => row.bytes),
    { x: 0, y: 0, width: 100, height: 100 },
  );
  return (
    <div class="halves">
      <section>
        <h2>
          {formatBytes(usage.bytes)} in {plural(usage.keys, 'key')}
        </h2>
        {rows.length > 0 && (
          <div class="treemap" aria-hidden="true">
            {tiles.map(({ x, y, width, height }, i) => (
              <a
                href={rows[i]?.href ?? ''}
                tabIndex={-1}
                title={`${rows[i]?.label}: ${formatBytes(rows[i]?.bytes)}`}
                style={{
                  left: `${x}%`,
                  top: `${y}%`,
                  width: `${width}%`,
                  height: `${height}%`,
                  '--hue': hueOf(i),
                }}
              >
                <span>
                  <b>{rows[i]?.label}</b>
                  {formatBytes(rows[i]?.bytes)}
                </span>
              </a>
            ))}
          </div>
        )}
        <p class="faint">Keys and values at revision {usage.revision}, without history.</p>
      </section>
      <Table
        title="Largest folders and keys"
        rows={rows}
        idOf={({ name }) => name}
        empty="No key has this prefix."
        columns={[
          [
            'Name',
            (row) => (
              <a class="key tile" href={row.href} style={{ '--hue': hueOf(rows.indexOf(row)) }}>
                {row.label}
              </a>
            ),
          ],
          ['#Keys', ({ keys }) => formatCount(keys)],
          ['#Size', (row) => formatBytes(row.bytes)],
          ['#Share', (row) => `${Math.round((100 * row.bytes) / usage.bytes)} %`],
        ]}
      />
    </div>
  );
}

/** Stepping by the golden angle gives neighbouring tiles distinct colours. */
const hueOf = (index: number): string => String((212 + 137.5 * index) % 360);

/** Sums the groups beyond the limit into one unnamed group. */
function othersOf(usage: Usage): Usage['groups'] {
  const rest = (field: 'keys' | 'bytes') =>
    usage.groups.reduce((sum, it) => sum - it[field], usage[field]);
  const others = { name: '', folder: false, keys: rest('keys'), bytes: rest('bytes') };
  return others.keys > 0 ? [others] : [];
}

function HotKeys({ kv }: { kv: KvClient }) {
  const hot = useLoaded(() => kv.call('HotKeys', {}, { timeout: '3s' }), [kv], HOT_KEYS_POLL_MS);
  const { keys, gateway, seconds } = hot.value ?? {};
  const maxAccesses = (keys?.[0]?.reads ?? 0) + (keys?.[0]?.writes ?? 0);
  // Draws a bar relative to the hottest key, which is first in the list.
  const bar = (colourClass: string, amount = 0) => (
    <i class={colourClass} style={{ width: `${(100 * amount) / maxAccesses}%` }} />
  );
  return (
    <>
      <Table
        title="Hot keys"
        rows={keys}
        idOf={({ namespace, key }) => `${namespace}/${key}`}
        empty="No key was read or written."
        columns={[
          [
            'Key',
            ({ namespace = '', key, reads, writes }) => (
              <div class="hot">
                <a class="key" href={linkTo({ namespace, key })}>
                  {namespace !== 'default' && `${namespace} › `}
                  {key}
                </a>
                {bar('hint', reads)}
                {bar('warning', writes)}
              </div>
            ),
          ],
          ['#Reads', ({ reads }) => formatCount(reads)],
          ['#Writes', ({ writes }) => formatCount(writes)],
        ]}
      />
      <ErrorNotice of={hot.error} />
      {gateway && (
        <p class="faint">
          <span class="badge hint">Reads</span> and <span class="badge warning">writes</span> in the
          last {seconds} s through {gateway} only. Under load, the counts are estimates.
        </p>
      )}
    </>
  );
}
