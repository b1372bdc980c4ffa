/**
 * Moves the keys of a running etcd to KVStore (the two "sides"), in three phases:
 *   1. Copy all keys. This phase has no public method. Each step of the other two phases runs in
 *      `#withCompleteCopy`, which copies before the first step, and again whenever history that a
 *      step needs has been compacted.
 *   2. `follow` (optional): copy changes until the user has stopped the programs that use etcd.
 *   3. `handOver`: check that both sides are equal, so that the programs can switch.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { CompactedError } from './connection.ts';
import type { EtcdCopy } from './etcd-copy.ts';
import { quoteKey } from './keys.ts';
import { conditionFailedError } from './marker.ts';
import type { Report } from './report.ts';

const POLL_MS = 200;
/** etcd counts as unused when no program has written for this time. */
const QUIET_MS = 2_000;
/**
 * How often both sides are compared while changes are being followed. A comparison reads only the
 * values changed since the previous one. So this shortens the final comparison, which is downtime
 * for etcd's clients.
 */
const COMPARE_EVERY_MS = 300_000;
const COMPACTIONS_IN_A_ROW_MAX = 5;

export class Migration {
  readonly #copy: EtcdCopy;
  readonly #report: Report;
  #needsFullCopy = true;

  constructor(copy: EtcdCopy, report: Report) {
    this.#copy = copy;
    this.#report = report;
  }

  /**
   * Copies the changes until the user answers the prompt and etcd is quiet. `prompt` returns a
   * signal that aborts when the user has answered.
   */
  async follow(prompt: (text: string) => AbortSignal): Promise<void> {
    const copy = this.#copy;
    await this.#withCompleteCopy(() => this.#catchUpAndCompare());
    const equalAtRevision = copy.copiedRevision;
    await this.#withCompleteCopy(() => copy.catchUp());
    const answered = prompt(
      `both sides were equal at etcd's revision ${equalAtRevision}, and changes are being copied`,
    );
    let comparedAt = performance.now();
    while (!answered.aborted) {
      await sleep(POLL_MS);
      await this.#withCompleteCopy(() => copy.catchUp());
      if (performance.now() - comparedAt < COMPARE_EVERY_MS) continue;
      await this.#withCompleteCopy(() => this.#catchUpAndCompare());
      comparedAt = performance.now();
    }
    await this.#untilQuiet();
  }

  /**
   * Compares both sides a last time, gives the copied leases their real TTLs, and finishes the
   * import. Throws `CommandError` if programs still write to etcd. Then the import stays
   * unfinished.
   */
  async handOver() {
    const copy = this.#copy;
    const { keys, leases, missedKey } = await this.#withCompleteCopy(async () => {
      // Take at least `QUIET_MS`, so that a program that still uses etcd has time to write. Such a
      // write is then found below.
      const [keyCount] = await Promise.all([copy.verifyEqual(), sleep(QUIET_MS)]);
      return {
        keys: keyCount,
        // Until now, copied leases had a placeholder TTL, because programs renewed them at etcd.
        leases: await copy.leases.applyRealTtls(),
        missedKey: await copy.findKeyWrittenSinceCopy(),
      };
    });
    if (missedKey !== undefined) {
      throw conditionFailedError(
        `KVStore has the keys of etcd's revision ${copy.copiedRevision}, but ${quoteKey(missedKey)} was written after it. Do not switch: run the import again with --follow, or after you have stopped the programs`,
      );
    }
    const revision = await copy.finish();
    this.#report.printNotice(
      'both sides are equal. Switch now: stop etcd, and start the programs on KVStore',
    );
    return { keys, leases, etcd_revision: copy.copiedRevision, revision };
  }

  /** Throws `CommandError` if the two sides differ after catching up. */
  async #catchUpAndCompare(): Promise<void> {
    await this.#copy.catchUp();
    await this.#copy.verifyEqual();
    await this.#copy.leases.prune();
    this.#report.beginPhase('changes copied');
  }

  async #untilQuiet(): Promise<void> {
    for (;;) {
      const missedKey = await this.#withCompleteCopy(async () => {
        await this.#copy.catchUp();
        await sleep(QUIET_MS);
        return this.#copy.findKeyWrittenSinceCopy();
      });
      if (missedKey === undefined) return;
      this.#report.printNotice(
        `a program still writes ${quoteKey(missedKey)} in etcd: waiting for it to stop`,
      );
    }
  }

  /**
   * Copies all keys if that is still needed, then runs `work`. If either fails because a revision
   * has been compacted, both are repeated at a newer revision.
   */
  async #withCompleteCopy<Result>(work: () => Promise<Result>): Promise<Result> {
    for (let compactions = 1; ; compactions++) {
      try {
        if (this.#needsFullCopy) await this.#copy.copy();
        this.#needsFullCopy = false;
        return await work();
      } catch (error) {
        if (!(error instanceof CompactedError)) throw error;
        if (compactions === COMPACTIONS_IN_A_ROW_MAX) {
          throw conditionFailedError(
            `${error.message}, ${compactions} times in a row. Configure it to keep more history, then run the import again`,
          );
        }
        this.#report.printNotice(`${error.message}: copying the differences at a newer revision`);
        this.#needsFullCopy = true;
      }
    }
  }
}
