/**
 * Applies the rule for the store's own work (ADR 53) to the reseal of a storage. The reseal is
 * refused if it does not fit. If clients take the room later, the engine lets it wait.
 */
import { describeShortage, type OwnWork, shortageOf } from '@kvstore/contract';
import type { EncryptableData } from '@kvstore/encryption';
import type { OpenedReplica } from '../open-replica.ts';

const WORK: OwnWork = {
  name: 'the reseal',
  remedy: '`kvstore encryption reseal --cancel` ends it.',
};

export class SpacedReseal implements EncryptableData {
  readonly #opened: OpenedReplica;
  readonly #measureRoom: () => Promise<number>;
  #isRunning = false;

  constructor(opened: OpenedReplica, measureRoom: () => Promise<number>) {
    this.#opened = opened;
    this.#measureRoom = measureRoom;
  }

  get work(): readonly OwnWork[] {
    return this.#isRunning ? [WORK] : [];
  }

  readonly usage = () => this.#opened.encryptedFiles.usage();
  readonly keys = () => this.#opened.encryptedFiles.keys();
  readonly cancelReseal = () => this.#opened.store.cancelReseal();

  async reseal(): Promise<void> {
    const { store, encryptedFiles } = this.#opened;
    const shortage = shortageOf(store.resealBytes, await this.#measureRoom());
    if (shortage !== undefined) {
      // Compactions see what was deleted only after a flush. A failure is reported by the engine.
      store.flush().catch(() => undefined);
      const remedy = 'Delete keys and run `kvstore compact`, or enlarge the disk';
      throw new Error(`${describeShortage(WORK.name, shortage)}. ${remedy}`);
    }
    this.#isRunning = true;
    await encryptedFiles.reseal().finally(() => (this.#isRunning = false));
  }
}
