/**
 * Decides whether a consensus process still accepts unencrypted links. They are accepted as long as
 * some member may run a version that cannot encrypt. Once a gateway reports a feature level that
 * rules out such members, an empty marker file makes the refusal permanent.
 */
import { join, resolve } from 'node:path';
import { NodeDisk } from '@kvstore/disk';
import { type Disk, DiskError, type NodeId } from '@kvstore/std';

const ENCRYPTED_LINKS_LEVEL = 9;
const FILE = 'encrypted-links';

export class PlainLinks {
  /** Lists the peers with an unencrypted link to this process. Set once the process listens. */
  peers: () => readonly string[] = () => [];
  readonly #disk: Disk;
  #areRefused: boolean;
  #isMarkerWritten: boolean;

  private constructor(disk: Disk, areRefused: boolean) {
    this.#disk = disk;
    this.#areRefused = this.#isMarkerWritten = areRefused;
  }

  static async open(dataDir: string, node: NodeId): Promise<PlainLinks> {
    const disk = new NodeDisk(join(resolve(dataDir), node, 'consensus'));
    // A directory that cannot be read is reported when the member opens it.
    const names = await disk.list('').catch((error: unknown): readonly string[] => {
      if (error instanceof DiskError) return [];
      throw error;
    });
    return new PlainLinks(disk, names.includes(FILE));
  }

  get areRefused(): boolean {
    return this.#areRefused;
  }

  /**
   * Takes the feature level that a gateway has reported. From `ENCRYPTED_LINKS_LEVEL` on, refuses
   * unencrypted links and writes the marker file. If that write fails, as on a full disk, the next
   * call tries again. The data directory must be open.
   */
  async recordFeatureLevel(featureLevel: number): Promise<void> {
    if (this.#isMarkerWritten || featureLevel < ENCRYPTED_LINKS_LEVEL) return;
    // Set `#isMarkerWritten` in advance, so that a concurrent call does not write the file too.
    this.#areRefused = this.#isMarkerWritten = true;
    try {
      const marker = await this.#disk.create(FILE);
      await marker.close();
      await this.#disk.syncDirectory('');
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      // A marker file that already exists counts as written.
      this.#isMarkerWritten = error.code === 'EXISTS';
    }
  }
}
