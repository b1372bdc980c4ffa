/**
 * Finds the stored keys that hold a file's values in another form than the file now gives: as one
 * document, as a key for each value, or under dotted names. Programs would read a mix of both forms.
 */
import type { FolderPlan, WantedKey } from '@kvstore/client/folders';
import { UsageError } from '@kvstore/config';

export interface FormOptions {
  readonly prunes: boolean;
  /** Whether `--flatten` or `--no-flatten` is given. */
  readonly namesItsForm: boolean;
}

export class OtherForms {
  /** The wanted keys, with slashes for their dots. */
  readonly #wantedByPath: ReadonlyMap<string, string>;
  readonly #wantedFolders: ReadonlySet<string>;
  /** For a wanted key, the first stored key below it. */
  readonly #below = new Map<string, string>();
  /** For a wanted key or a folder of wanted keys, the stored key that has its place. */
  readonly #inPlace = new Map<string, string>();

  constructor(wanted: readonly WantedKey[]) {
    this.#wantedByPath = new Map(wanted.map(({ key }) => [withSlashes(key), key]));
    this.#wantedFolders = new Set(wanted.flatMap(({ key }) => parentsOf(key)));
  }

  /** Takes a stored key that is not wanted. */
  addExtra(key: string): void {
    const twin = this.#wantedFolders.has(key) ? key : this.#wantedByPath.get(withSlashes(key));
    if (twin !== undefined) this.#inPlace.set(twin, key);
    for (const parent of parentsOf(key)) {
      const isWanted = this.#wantedByPath.get(withSlashes(parent)) === parent;
      if (isWanted && !this.#below.has(parent)) this.#below.set(parent, key);
    }
  }

  /** Only a new key changes a form, so a key that overrides a member of a document may stay. */
  check({ changes }: FolderPlan, { prunes, namesItsForm }: FormOptions): void {
    for (const { key } of changes.filter(({ before }) => before === undefined)) {
      const below = this.#below.get(key);
      // A forgotten `--flatten` would replace all keys of a file by one, which programs do not read.
      if (below !== undefined && !namesItsForm) {
        throw new UsageError(
          `${key} would be one value, but is stored as keys such as ${below}: add --flatten, or --no-flatten --prune to change its form`,
        );
      }
      const other =
        below ?? [key, ...parentsOf(key)].map((it) => this.#inPlace.get(it)).find(Boolean);
      if (other === undefined || prunes) continue;
      throw new UsageError(
        `${key} takes the place of ${other}, and programs would read both: add --prune, or delete ${other}`,
      );
    }
  }
}

function withSlashes(key: string): string {
  return key.replaceAll('.', '/');
}

function parentsOf(key: string): readonly string[] {
  return Array.from(key.matchAll(/\//g), ({ index }) => key.slice(0, index));
}
