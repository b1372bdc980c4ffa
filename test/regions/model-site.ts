/** One store in the model, with the facts that the model tracks about it. */
import { QUOTA_KIND } from '@kvstore/features/quotas/apply';
import { SCHEMA_KIND } from '@kvstore/features/schemas/apply';
import { changesFrom } from '../../apps/cli/src/client/commands/mirror-export.ts';
import type { MemoryRegion } from '../../apps/gateway/test/mirrors/pair.test-support.ts';
import { contentOf, type Shown } from '../../apps/gateway/test/mirrors/receiver.test-support.ts';

export const LARGE_BYTES = 330_000;

export class ModelSite {
  readonly name: string;
  readonly region: MemoryRegion;
  /** Identifies this region's last promotion. */
  promotion = 0;
  /**
   * The promotion of the other region that this region has certainly learned of while it was not
   * the primary.
   */
  knows: number | undefined;
  /** Whether this region has had a unique index that was ready in either region. */
  isUnique = false;
  /** Whether this region's sink has been continued or resynced since it became the primary. */
  feedsReceiver = false;
  /**
   * Whether this region was promoted from the role `demoted` with a witness, which may have dropped
   * its history.
   */
  wasReinstated = false;
  /** Every value that this region was seen to have, or to have copied. */
  readonly values = new Set<string>();
  putDiskBack: (() => void) | undefined;

  constructor(name: string, region: MemoryRegion) {
    this.name = name;
    this.region = region;
  }

  async role(): Promise<string> {
    return (await this.region.ask({ kind: 'mirror' })).role;
  }

  /** The region's keys, except those that only fill the index. */
  async keys(): Promise<Map<string, string>> {
    const { entries } = await this.region.call('GET', 'keys?prefix=k/&consistency=eventual');
    return new Map((entries as Shown[]).map((entry) => [entry.key, contentOf(entry)]));
  }

  /** Users, roles, quotas and schemas, by their names in messages. A fenced region has them, too. */
  async rules(): Promise<Map<string, string>> {
    const { region } = this;
    const rules = new Map<string, string>();
    for (const kind of ['user', 'role']) {
      const listed = (await region.call('GET', `admin/${kind}s`))[`${kind}s`] as Record<
        string,
        string
      >[];
      for (const each of listed)
        rules.set(`${kind} "${each['username'] ?? each['name']}"`, JSON.stringify(each));
    }
    const { definitions } = await region.ask({
      kind: 'definitions',
      prefix: [],
      resumeAt: undefined,
    });
    for (const { id, body } of definitions) {
      const place = `of the namespace ${id.namespace}`;
      const content = Buffer.from(body).toString('hex');
      if (id.kind === QUOTA_KIND) rules.set(`quota ${place}`, content);
      if (id.kind === SCHEMA_KIND) rules.set(`schema for "${id.name}" ${place}`, content);
    }
    return rules;
  }

  async indexState(): Promise<unknown> {
    return (await this.region.call('GET', 'admin/indexes/mail'))['state'];
  }

  async changesAfter(revision: number): Promise<Shown[]> {
    const changes: Shown[] = [];
    let page: Record<string, unknown> = { next: revision, more: true };
    while (page['more'] === true) {
      page = await this.region.call(
        'GET',
        `changes?only_namespace=default&prefix=k/&after=${String(page['next'])}`,
      );
      expect(page).not.toHaveProperty('code');
      changes.push(...(page['changes'] as Shown[]));
    }
    return changes;
  }

  /** The values that `mirror export` prints, in the form of `keys`. */
  async exported(from: number): Promise<string[]> {
    const kv = this.region.harness.connect({ retry: false });
    const lines = (await Array.fromAsync(changesFrom(kv, from))) as Partial<Shown>[];
    return lines.map(({ value = '' }) =>
      value.length < LARGE_BYTES ? value : `${value.length} bytes`,
    );
  }

  /** Call this before the region's history is lost. */
  async recordValues(): Promise<void> {
    const { oldest } = await this.region.ask({ kind: 'retention' });
    for (const change of await this.changesAfter(oldest)) this.values.add(contentOf(change));
  }
}
