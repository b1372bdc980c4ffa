/** Generates the table of methods in docs/reference/grpc.md. The rest of that page is written by hand. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { declarationTexts } from '@kvstore/api';

type Table = (header: readonly string[], rows: readonly (readonly string[])[]) => string;

const PAGE = join(import.meta.dirname, '../docs/reference/grpc.md');
const GENERATED_PART = /(?<=## Methods\n\n)[^]*?<!-- prettier-ignore-end -->/;

/** The page that explains the methods whose names match. */
const GUIDES: readonly (readonly [methods: RegExp, link: string])[] = [
  [/^Patch/, 'rest.md#merge-patches'],
  [/^Watch/, '#watching'],
  [/^Audit/, 'audit.md#verify'],
  [/^(Retention|SetRetention|Compact)/, 'resources.md#history'],
  [/^WorkLimit/, 'resources.md#the-work-limit'],
  [/^(Folder)?Quota/, 'quotas.md#api'],
  [/^Schema/, 'schema-rules.md#api'],
  [/^Index/, 'index-rules.md#api'],
  [/^Traverse/, 'graphs.md#api'],
  [/^(Usage|Aggregate|HotKeys)/, 'analytics-rules.md#api'],
  [/^Series/, 'series.md#api'],
  [/^(Changes|Sink)/, 'sink-rules.md#api'],
  [/^Mirror/, 'region-rules.md#api'],
  [/^Active/, '../operate/regions.md#active-active'],
  [/^Failover/, '../operate/regions.md#automated-failover'],
  [/^Lease/, 'leases-and-locks.md'],
  [/^Lock/, 'leases-and-locks.md#a-lock'],
  [/^Advice/, 'tuning.md#advice'],
  [/^Metrics/, 'monitoring-rules.md#the-last-minute'],
  [/^Encryption/, 'encryption.md'],
  [/^(Member|Leader|Init|Invite)/, 'rest.md#members'],
  [/^(Backup|Restore)/, '../operate/backups.md'],
  [/^(WhoAmI|User|Role)/, '../operate/security.md#users-and-roles'],
  [/^Limit/, '../operate/security.md#limits'],
];

export function grpcPage(notice: string, table: Table): string {
  const { comments, examples } = declarationTexts();
  // Every method has a list of examples, in the order of the proto file.
  const rows = Object.keys(examples).map((method) => {
    const link = GUIDES.find(([methods]) => methods.test(method))?.[1];
    const [firstSentence = ''] = comments[method]?.split(/(?<=\.) /) ?? [];
    return [link === undefined ? `\`${method}\`` : `[\`${method}\`](${link})`, firstSentence];
  });
  const page = readFileSync(PAGE, 'utf8');
  assert.match(page, GENERATED_PART);
  const methods = table(['method', 'purpose'], rows);
  return page.replace(
    GENERATED_PART,
    () => `${notice}\n\n<!-- prettier-ignore-start -->\n${methods}\n<!-- prettier-ignore-end -->`,
  );
}
