/**
 * The data directory of one process. It belongs permanently to one cluster and one member, and has
 * a durable incarnation number that increases with every start. The caller holds the directory's
 * lock.
 *
 *   identity.json   {format, cluster, node, incarnation, disk, established,
 *                    cluster_id?, founders?, cluster_tag?, yielded_to?, checksum?}
 *   cluster-secret  the key that authenticates frames, used if none is configured
 *
 * `disk` is a random id generated with the directory: it distinguishes this directory from a later
 * one under the same name. `cluster_id` and `founders` are set once the cluster is founded. A
 * storage instead sets `cluster_tag`, a number derived from the cluster id, which it learns from
 * the leader's first announcement.
 *
 * `established` is set before the member first takes part: from then on its log and its term and
 * vote must exist, and a directory without them is damaged, not new. `yielded_to` names a node of
 * an older cluster. It is set when this store, still empty, stops permanently in favor of that
 * cluster.
 *
 * `checksum` is the CRC-32C of all other fields. Without it, a flipped bit in a name such as
 * `cluster_id` would make that optional field look absent, and the member would forget its cluster.
 *
 * `format` is 2 once the data has a feature level that the first release cannot read. That release
 * then refuses the directory and says that a later version wrote it, instead of reporting its files
 * as damaged. `format` becomes 3 before the first encrypted byte is written, so that a version
 * without encryption (commit `540eda48`) refuses the directory in the same way.
 *
 * `identity.json` is replaced atomically (temporary file, fsync, rename, fsync of the directory)
 * before anything of the new incarnation leaves the process.
 */
import { randomBytes } from 'node:crypto';
import { clusterTagOf, type FrameSecret, type MemberHello } from '@kvstore/contract';
import { AtomicFile } from '@kvstore/files';
import {
  crc32c,
  type Disk,
  DiskError,
  decodeText,
  DecodeError,
  encodeUtf8,
  type NodeId,
  programLine,
} from '@kvstore/std';
import type { Config } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';
import { decodeIdentity, type StoredIdentity } from './stored-identity.ts';

export interface NodeIdentity {
  readonly cluster: string;
  readonly node: NodeId;
  readonly incarnation: number;
  readonly disk: string;
  /** The member has participated in the cluster before, so its log must exist. */
  readonly established: boolean;
  readonly clusterId: string | undefined;
  readonly founders: MemberHello['founders'];
  readonly clusterTag: number | undefined;
  readonly yieldedTo: string | undefined;
  readonly format: number;
}

export interface DirectoryOwner extends Pick<
  NodeIdentity,
  'cluster' | 'incarnation' | 'established' | 'clusterId' | 'founders'
> {
  readonly node: string;
}

type SecretField = 'clusterSecret' | 'clusterSecretAlso';

const FORMAT_FIRST_RELEASE = 1;
/** Unencrypted data at a feature level that the first release cannot read. */
const FORMAT_PLAIN = 2;
const FORMAT_ENCRYPTED = 3;
const IDENTITY_FILE = 'identity.json';
const SECRET_FILE = 'cluster-secret';
const SECRET_BYTES = 32;
/** The same minimum as for the option `cluster_secret`. */
const SECRET_BYTES_MIN = 16;
const DISK_ID_BYTES = 12;

/** `identity.json` of one directory: read once, written at every change. */
export class DataDirectory {
  readonly #file: AtomicFile;
  #identity: NodeIdentity;
  #lastWrite: Promise<void> = Promise.resolve();

  private constructor(fileSystem: Disk, identity: NodeIdentity) {
    this.#file = new AtomicFile(fileSystem, IDENTITY_FILE);
    this.#identity = identity;
  }

  /**
   * Reads or creates the identity and begins the next incarnation, durably. Throws `StartError` when
   * the directory is another cluster's or member's.
   */
  static async open(
    fileSystem: Disk,
    path: string,
    expected: { readonly cluster: string; readonly node: NodeId },
  ): Promise<DataDirectory> {
    const stored = await readIdentity(fileSystem, path);
    if (stored !== undefined) checkOwner(stored, path, expected);
    const directory = new DataDirectory(fileSystem, {
      ...expected,
      incarnation: (stored?.incarnation ?? 0) + 1,
      disk: stored?.disk ?? randomBytes(DISK_ID_BYTES).toString('hex'),
      established: stored?.established ?? false,
      clusterId: stored?.cluster_id,
      founders: stored?.founders,
      clusterTag: stored?.cluster_tag,
      yieldedTo: stored?.yielded_to,
      format: stored?.format ?? FORMAT_FIRST_RELEASE,
    });
    await directory.#queueWrite();
    return directory;
  }

  /**
   * Returns the node that the directory belongs to, or undefined if the directory has no data yet.
   * Changes nothing. Throws `StartError`.
   */
  static async ownerOf(fileSystem: Disk, path: string): Promise<DirectoryOwner | undefined> {
    const stored = await readIdentity(fileSystem, path);
    if (stored === undefined) return undefined;
    checkFormat(stored, path);
    const { cluster, node, incarnation, established, cluster_id: clusterId, founders } = stored;
    return { cluster, node, incarnation, established, clusterId, founders };
  }

  get identity(): NodeIdentity {
    return this.#identity;
  }

  /**
   * The tag of the cluster that owns this data. Learned from the leader's announcement, or derived
   * from the cluster id if a consensus service uses the same directory.
   */
  get clusterTag(): number | undefined {
    const { clusterTag, clusterId } = this.#identity;
    return clusterTag ?? (clusterId === undefined ? undefined : clusterTagOf(clusterId));
  }

  /**
   * Records the cluster that this member has founded or was admitted to, and the founders of that
   * cluster.
   */
  async recordFoundedCluster(
    clusterId: string,
    founders: NonNullable<NodeIdentity['founders']>,
  ): Promise<void> {
    this.#identity = { ...this.#identity, clusterId, founders };
    await this.#queueWrite();
  }

  /** Records that the member is about to participate. From now on, a missing log counts as damage. */
  async markEstablished(): Promise<void> {
    if (this.#identity.established) return;
    this.#identity = { ...this.#identity, established: true };
    await this.#queueWrite();
  }

  /** Records which cluster the stored data belongs to. */
  async recordClusterTag(clusterTag: number): Promise<void> {
    this.#identity = { ...this.#identity, clusterTag };
    await this.#queueWrite();
  }

  /**
   * Records that this empty store stops permanently, because an older cluster already had a member
   * with this node's name. `node` is a node of that older cluster.
   */
  async recordYieldedTo(node: NodeId): Promise<void> {
    this.#identity = { ...this.#identity, yieldedTo: node };
    await this.#queueWrite();
  }

  /**
   * Makes the first release refuse this directory from now on, because it cannot read the data's
   * feature level.
   */
  async lockOutFirstRelease(): Promise<void> {
    if (this.#identity.format >= FORMAT_PLAIN) return;
    this.#identity = { ...this.#identity, format: FORMAT_PLAIN };
    await this.#queueWrite();
  }

  /**
   * Whether encryption has begun in this directory. If so, a process that has an encryption key
   * writes no plain text here.
   */
  get isEncrypted(): boolean {
    return this.#identity.format >= FORMAT_ENCRYPTED;
  }

  /** Must resolve before the first encrypted byte is written. Versions without encryption then refuse the directory. */
  async markEncrypted(): Promise<void> {
    this.#identity = { ...this.#identity, format: FORMAT_ENCRYPTED };
    // Write even if the format was already set: an earlier call may have failed, or may not have
    // finished.
    await this.#queueWrite();
  }

  /** Serializes writes, because a storage may learn its cluster and a feature level concurrently. */
  #queueWrite(): Promise<void> {
    const written = this.#lastWrite.then(() => this.#replaceFile());
    this.#lastWrite = written.catch(() => undefined);
    return written;
  }

  async #replaceFile(): Promise<void> {
    const identity = this.#identity;
    const stored: StoredIdentity = {
      format: identity.format,
      cluster: identity.cluster,
      node: identity.node,
      incarnation: identity.incarnation,
      disk: identity.disk,
      established: identity.established,
      cluster_id: identity.clusterId,
      founders: identity.founders,
      cluster_tag: identity.clusterTag,
      yielded_to: identity.yieldedTo,
    };
    const text = JSON.stringify({ ...stored, checksum: checksumOf(stored) });
    await this.#file.write(encodeUtf8(`${text}\n`));
    // Reserve space, because the next start must rewrite the file even if the disk is full.
    this.#file.reserve();
  }
}

/**
 * Returns the cluster's secret: the configured one, or else the one in the file `cluster-secret`,
 * which is generated at first use.
 */
export async function clusterSecret(
  fileSystem: Disk,
  configured: string | undefined,
): Promise<Uint8Array> {
  const existing = await configuredOrStoredSecret(fileSystem, configured);
  if (existing !== undefined) return existing;
  const generated = encodeUtf8(randomBytes(SECRET_BYTES).toString('hex'));
  await new AtomicFile(fileSystem, SECRET_FILE).write(generated);
  return generated;
}

/**
 * Like `clusterSecret`, but never generates a secret. Used in a cluster of several processes, which
 * must all have the same secret.
 */
export async function existingClusterSecret(
  fileSystem: Disk,
  configured: string | undefined,
): Promise<Uint8Array> {
  const existing = await configuredOrStoredSecret(fileSystem, configured);
  if (existing !== undefined) return existing;
  throw new StartError(
    'CONFIGURATION',
    `cluster_secret is not set, and there is no ${SECRET_FILE} in the data directory`,
    `Give every process of the cluster the same secret, as KVSTORE_CLUSTER_SECRET_FILE, or copy ${SECRET_FILE} from the data directory of another node.`,
  );
}

/** Returns the existing cluster secret, along with the second secret that this process accepts, if any. */
export async function clusterSecrets(
  fileSystem: Disk,
  { clusterSecret: mainSecret, clusterSecretAlso: secondSecret }: Pick<Config, SecretField>,
): Promise<FrameSecret> {
  const secret = await existingClusterSecret(fileSystem, mainSecret);
  return secondSecret === undefined || secondSecret === ''
    ? secret
    : [secret, encodeUtf8(secondSecret)];
}

async function configuredOrStoredSecret(
  fileSystem: Disk,
  configured: string | undefined,
): Promise<Uint8Array | undefined> {
  if (configured !== undefined) return encodeUtf8(configured);
  const stored = await readFile(fileSystem, SECRET_FILE);
  return stored !== undefined && stored.length >= SECRET_BYTES_MIN ? stored : undefined;
}

async function readIdentity(fileSystem: Disk, path: string): Promise<StoredIdentity | undefined> {
  const bytes = await readFile(fileSystem, IDENTITY_FILE);
  if (bytes === undefined) return undefined;
  try {
    const fields: unknown = JSON.parse(decodeText(bytes));
    const stored = decodeIdentity(fields);
    // Files written before checksums were introduced have none.
    if (stored.checksum !== undefined && stored.checksum !== checksumOf(fields as object)) {
      throw new DecodeError('its checksum does not match');
    }
    return stored;
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof DecodeError)) throw error;
    throw new StartError(
      'DATA_DIR_DAMAGED',
      `${path}/${IDENTITY_FILE} cannot be read`,
      'Keep the data directory: it may be the last copy. Restore the file. Without a copy of it, ' +
        `replace this member if a majority of its cluster is available (${programLine(process.env, 'cluster', 'replace NODE')}), ` +
        'or restore a backup into another data_dir.',
      error,
    );
  }
}

/** Covers all fields, sorted by name, including those that only a later version knows. */
function checksumOf(identity: object): number {
  const fields = Object.entries(identity).filter(
    ([name, value]) => name !== 'checksum' && value !== undefined,
  );
  const sorted = fields.toSorted(([a], [b]) => (a < b ? -1 : 1));
  return crc32c(encodeUtf8(JSON.stringify(sorted)));
}

function checkFormat({ format }: StoredIdentity, path: string): void {
  if (format <= FORMAT_ENCRYPTED) return;
  throw new StartError(
    'DATA_DIR_OF_NEWER_VERSION',
    `${path} has format ${format}, this version reads up to ${FORMAT_ENCRYPTED}`,
    'Start it with the version that wrote it.',
  );
}

function checkOwner(
  stored: StoredIdentity,
  path: string,
  expected: { readonly cluster: string; readonly node: NodeId },
): void {
  checkFormat(stored, path);
  if (stored.cluster === expected.cluster && stored.node === expected.node) return;
  throw new StartError(
    'DATA_DIR_OF_ANOTHER_CLUSTER',
    `${path} belongs to member ${stored.node} of cluster ${stored.cluster}, not to ` +
      `${expected.node} of ${expected.cluster}`,
    'Set cluster and node_id to their original values, or use another data_dir.',
  );
}

async function readFile(fileSystem: Disk, path: string): Promise<Uint8Array | undefined> {
  try {
    const file = await fileSystem.open(path);
    const bytes = await file.read(0, await file.size());
    await file.close();
    return bytes;
  } catch (error) {
    if (error instanceof DiskError && error.code === 'NOT_FOUND') return undefined;
    throw error;
  }
}
