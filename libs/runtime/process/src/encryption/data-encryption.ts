/**
 * Reports the encryption state of one service's data to the control plane and the metrics. Also
 * runs reseals. A reseal brings all data under the current master key, and only one reseal runs at
 * a time.
 */
import type { EncryptionRequest, EncryptionState } from '@kvstore/contract';
import {
  KeyUnavailableError,
  type RotatingKeyring,
  type EncryptableData,
} from '@kvstore/encryption';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import { crash } from '@kvstore/std';

export class DataEncryption {
  readonly #part: string;
  readonly #keyring: RotatingKeyring | undefined;
  readonly #data: EncryptableData;
  readonly #log: EventLog;
  #isResealing = false;
  #resealError: string | undefined;

  constructor(
    part: 'consensus' | 'storage',
    keyring: RotatingKeyring | undefined,
    data: EncryptableData,
    log: EventLog,
  ) {
    this.#part = part;
    this.#keyring = keyring;
    this.#data = data;
    this.#log = log;
    keyring?.monitor(data);
  }

  /**
   * Returns the encryption state. A `reseal` request also starts a reseal, which continues in the
   * background after the reply.
   */
  handleRequest(request: EncryptionRequest): EncryptionState {
    const keyring = this.#keyring;
    if (request === 'reseal' && keyring && !this.#isResealing) this.#reseal(keyring).catch(crash);
    if (request === 'cancel' && this.#isResealing) this.#data.cancelReseal?.();
    const key = keyring?.current().wrapped;
    return {
      ...this.#data.usage(),
      masterKey: key?.masterKey,
      dataKeyCreatedAt: key?.createdAt,
      // The name prefixes of the master keys whose data this process can decrypt.
      opens: keyring?.masterKeyPrefixes ?? [],
      keyError: keyring?.failure?.message,
      isResealing: this.#isResealing,
      resealError: this.#resealError,
    };
  }

  /** Without a keyring there are no metrics. */
  registerMetrics(metrics: MetricRegistry): void {
    const keyring = this.#keyring;
    if (keyring === undefined) return;
    const labels = { part: this.#part };
    metrics.gauge(
      'kvstore_encryption_master_key_available',
      '1 if the last check of the master key succeeded, else 0.',
      () => Number(keyring.failure === undefined),
      labels,
    );
    metrics.gauge(
      'kvstore_encryption_data_key_age_seconds',
      'Age of the data key that encrypts new files.',
      () => (Date.now() - keyring.current().wrapped.createdAt) / 1_000,
      labels,
    );
    metrics.observe(
      'gauge',
      'kvstore_encryption_bytes',
      'Stored bytes by their master key; `none` is plain text.',
      () => {
        const { plaintextBytes, bytesByMasterKey } = this.#data.usage();
        return Object.entries({ none: plaintextBytes, ...bytesByMasterKey }).map(
          ([name, value]) => ({ value, labels: { ...labels, master_key: name } }),
        );
      },
    );
  }

  async #reseal(keyring: RotatingKeyring): Promise<void> {
    const operation = `the reseal of the ${this.#part}`;
    this.#isResealing = true;
    this.#resealError = undefined;
    try {
      await keyring.reseal(this.#data);
      this.#log.event('info', `${operation} has finished`);
    } catch (error) {
      this.#resealError = error instanceof Error ? error.message : String(error);
      this.#log.event('warn', `${operation} has failed`, {
        cause: this.#resealError,
        remedy:
          error instanceof KeyUnavailableError
            ? error.remedy
            : 'fix the cause, then run kvstore encryption reseal again',
      });
    } finally {
      this.#isResealing = false;
    }
  }
}
