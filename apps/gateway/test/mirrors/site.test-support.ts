/** A store of the model, with the truth about it that the model keeps. */
import type { Region } from './pair.test-support.ts';
import { contentOf, type Shown } from './receiver.test-support.ts';

export class Site {
  readonly name: string;
  readonly region: Region;
  /** Names its last promotion. */
  promotion = 0;
  /** The promotion of the other region that it has certainly learned of while it was no primary. */
  knows: number | undefined;
  /** It has had a unique index that was ready in either region. */
  isUnique = false;
  /** Its sink has been continued or resynced since it became the primary. */
  feedsReceiver = false;
  /** Every value that it was seen to have, or to have copied. */
  readonly values = new Set<string>();
  putDiskBack: (() => void) | undefined;

  constructor(name: string, region: Region) {
    this.name = name;
    this.region = region;
  }

  async role(): Promise<string> {
    return (await this.region.ask({ kind: 'mirror' })).role;
  }

  /** Without the keys that only fill the index. */
  async keys(): Promise<Map<string, string>> {
    const { entries } = await this.region.call('GET', 'keys?prefix=k/');
    return new Map((entries as Shown[]).map((entry) => [entry.key, contentOf(entry)]));
  }

  async rules(): Promise<object> {
    const { quotas } = await this.region.call('GET', 'admin/quotas');
    const limits = (quotas as Record<string, unknown>[]).map(({ namespace, keys }) => [
      namespace,
      keys,
    ]);
    const { roles } = await this.region.call('GET', 'admin/roles');
    return { limits, roles, index: await this.indexState() };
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

  /** Call it before its history is lost. */
  async recordValues(): Promise<void> {
    const { oldest } = await this.region.ask({ kind: 'retention' });
    for (const change of await this.changesAfter(oldest)) this.values.add(contentOf(change));
  }
}
