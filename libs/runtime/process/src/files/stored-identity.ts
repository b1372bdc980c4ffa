/** The fields of `identity.json`, the file that says to which cluster and member a data directory belongs. */
import { DecodeError } from '@kvstore/std';

export interface StoredIdentity {
  readonly format: number;
  readonly cluster: string;
  readonly node: string;
  readonly incarnation: number;
  /**
   * Set before the member first takes part in its cluster. From then on, a missing log counts as
   * damage.
   */
  readonly established: boolean;
  /**
   * A random id that distinguishes this directory from a later one of the same name. Absent in
   * directories from the first version, which ran only single nodes.
   */
  readonly disk?: string | undefined;
  readonly cluster_id?: string | undefined;
  /**
   * The `disk` id of each founding member, by node name. Set together with `cluster_id`, once the
   * cluster is founded.
   */
  readonly founders?: Readonly<Record<string, string>> | undefined;
  /** The first 52 bits of the cluster id. A storage records this tag instead of `cluster_id`. */
  readonly cluster_tag?: number | undefined;
  /**
   * Set if this store, while still empty, found an older cluster and stopped permanently in its
   * favor. The value is the name of a node of the older cluster.
   */
  readonly yielded_to?: string | undefined;
  /** Absent in files written before checksums were introduced. */
  readonly checksum?: number | undefined;
}

type Check = (value: unknown) => boolean;

const isText: Check = (value) => typeof value === 'string';
const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value);

const CHECKS: Readonly<Record<keyof StoredIdentity, Check>> = {
  format: Number.isFinite,
  cluster: isText,
  node: isText,
  // The next start must be able to increment the value.
  incarnation: (value) => isCount(value) && value !== Number.MAX_SAFE_INTEGER,
  established: (value) => typeof value === 'boolean',
  disk: optional(isText),
  cluster_id: optional(isText),
  founders: optional((value) => isMapping(value) && Object.values(value).every(isText)),
  cluster_tag: optional(isCount),
  yielded_to: optional(isText),
  checksum: optional(Number.isFinite),
};

/** `fields` is parsed JSON, and may have extra fields from a later version. Throws `DecodeError`. */
export function decodeIdentity(fields: unknown): StoredIdentity {
  if (!isMapping(fields)) throw new DecodeError('it is not an object');
  for (const [name, check] of Object.entries(CHECKS)) {
    if (!check(fields[name])) throw new DecodeError(`its ${name} is missing or not valid`);
  }
  return fields as unknown as StoredIdentity;
}

function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
