/**
 * Simulated watchers: each follows the keys of a prefix, resumes at another gateway when its own
 * dies, and is slow or away now and then. The events it received are checked against what was
 * committed (I33).
 */
import type { Watch, WatchedRevision } from '@kvstore/cluster-client';
import { crash, encodeUtf8, type Revision } from '@kvstore/std';
import type { ClientAccess, LiveGateway } from './client-access.ts';
import { NAMESPACE } from './client-requests.ts';
import { Dice } from '../dice.ts';

const PREFIXES = ['', 'k', 'm', 'k1'] as const;
const RETRY_PAUSE_MS = 30;
const REST_MS_MAX = 400;
/** Long enough to miss history. */
const AWAY_MS_MAX = 2_000;

export interface Watched {
  readonly prefix: string;
  /** The watch must deliver the changes after this revision. */
  readonly began: number;
  /** The watcher believes that it has received all changes up to this revision. */
  readonly until: number;
  readonly told: readonly ToldRevision[];
}

export interface ToldRevision {
  readonly revision: number;
  readonly keys: number;
}

export class WatchingClients {
  readonly #watchers: SimWatcher[] = [];

  constructor(access: ClientAccess, seed: number, count: number, onCompacted: () => void) {
    for (let i = 0; i < count; i++) {
      const dice = new Dice(seed, `watcher-${i}`);
      const prefix = PREFIXES[i % PREFIXES.length] as string;
      this.#watchers.push(new SimWatcher(access, dice, prefix, onCompacted));
    }
  }

  get watched(): readonly Watched[] {
    return this.#watchers.flatMap(({ watched }) => watched);
  }

  start(onFatal: (error: unknown) => void): void {
    for (const [i, watcher] of this.#watchers.entries()) watcher.run(i).catch(onFatal);
  }
}

class SimWatcher {
  readonly #access: ClientAccess;
  readonly #dice: Dice;
  readonly #prefix: string;
  readonly #onCompacted: () => void;
  readonly #finished: Watched[] = [];
  #told: ToldRevision[] = [];
  #began: Revision | undefined;
  #until = 0 as Revision;
  #watch: Watch | undefined;

  constructor(access: ClientAccess, dice: Dice, prefix: string, onCompacted: () => void) {
    this.#onCompacted = onCompacted;
    this.#access = access;
    this.#dice = dice;
    this.#prefix = prefix;
  }

  /** Has more than one item if the watcher missed compacted history and had to start again. */
  get watched(): readonly Watched[] {
    if (this.#began === undefined) return this.#finished;
    const until = Math.max(this.#until, this.#watch?.delivered ?? 0);
    const last = { prefix: this.#prefix, began: this.#began, until, told: this.#told };
    return [...this.#finished, last];
  }

  async run(first: number): Promise<void> {
    for (let at = first; ; at++) {
      const gateway = await this.#access.gateway(at);
      await this.#access.ask(gateway, () => this.#follow(gateway));
      // Changes that a dead gateway had counted as delivered were indeed delivered.
      this.#until = Math.max(this.#until, this.#watch?.delivered ?? 0) as Revision;
      this.#watch = undefined;
      await this.#access.pause(RETRY_PAUSE_MS);
    }
  }

  /** Resolves when the watch has ended. */
  #follow({ process, client }: LiveGateway): Promise<void> {
    return new Promise((resolve) => {
      const prefix = encodeUtf8(this.#prefix);
      const range = { kind: 'prefix', namespace: NAMESPACE, prefix } as const;
      const after = this.#began === undefined ? undefined : this.#until;
      const watch = client.watch(
        { range, after, timeoutMs: 1_000 },
        {
          open: (revision) => {
            this.#began ??= revision;
          },
          deliver: (revision) => {
            if (!process.isAlive) return false;
            this.#hear(revision);
            if (this.#dice.chance(0.03)) {
              watch.close();
              this.#access.pause(this.#dice.below(AWAY_MS_MAX)).then(resolve).catch(crash);
              return false;
            }
            if (!this.#dice.chance(0.05)) return true;
            this.#access
              .pause(this.#dice.below(REST_MS_MAX))
              .then(() => watch.resume())
              .catch(crash);
            return false;
          },
          end: (why) => {
            if (why.code === 'REVISION_COMPACTED') this.#beginAgain();
            resolve();
          },
        },
      );
      this.#watch = watch;
    });
  }

  #beginAgain(): void {
    this.#onCompacted();
    this.#finished.push(...this.watched.slice(this.#finished.length));
    this.#told = [];
    this.#began = undefined;
    this.#until = 0 as Revision;
    this.#watch = undefined;
  }

  #hear({ revision, changes }: WatchedRevision): void {
    this.#told.push({ revision, keys: changes.length });
    this.#until = Math.max(this.#until, revision) as Revision;
  }
}
