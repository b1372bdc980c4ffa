/** Opens one caller's watches, within its permissions, its limits and its share. */
import type { KvCluster, Watch, WatchRequest, WatchSink } from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import { crashIfInvariant, type Revision } from '@kvstore/std';
import type { Access } from '../access.ts';
import { type Authorizer, RULES_REFRESH_TIMEOUT_MS } from './authorizer.ts';
import type { GuardedHistory } from '../history/guarded-history.ts';
import { HorizonGate } from '../history/horizon-gate.ts';
import { needsOfWatch } from '../rights/need.ts';
import type { Limits } from '../rate-limits/limits.ts';
import type { ShareHolder } from '../shares/shares.ts';

export class GuardedWatches {
  readonly #client: KvCluster;
  readonly #access: Access;
  readonly #limits: Limits;
  readonly #authorizer: Authorizer;
  readonly #history: GuardedHistory;
  readonly #shareHolder: ShareHolder;

  constructor(
    client: KvCluster,
    access: Access,
    limits: Limits,
    authorizer: Authorizer,
    history: GuardedHistory,
    shareHolder: ShareHolder,
  ) {
    this.#client = client;
    this.#access = access;
    this.#limits = limits;
    this.#authorizer = authorizer;
    this.#history = history;
    this.#shareHolder = shareHolder;
  }

  /**
   * Opens a watch, which ends as soon as the caller loses its permission. If the cached rules deny
   * the watch, they are refreshed first, because the permission may have just been granted.
   */
  watch(request: WatchRequest, sink: WatchSink): Watch {
    if (this.#authorizer.cachedRefusal(needsOfWatch, request)?.code !== 'PERMISSION_DENIED')
      return this.#openWatch(request, sink);
    let watch: Watch | undefined;
    let isClosed = false;
    this.#access
      .refresh(RULES_REFRESH_TIMEOUT_MS)
      .then(() => {
        if (!isClosed) watch = this.#openWatch(request, sink);
      })
      .catch((error: unknown) => {
        crashIfInvariant(error);
        if (!isClosed)
          sink.end(
            failure('INTERNAL', `The watch could not be opened: ${String(error)}`),
            undefined,
          );
      });
    return {
      get delivered() {
        return watch?.delivered;
      },
      resume: () => watch?.resume(),
      close() {
        isClosed = true;
        watch?.close();
      },
    };
  }

  /**
   * Opens a watch, and authorizes it again whenever the rules change. The watch takes one of the
   * user's limited watch slots, and one of its share. Failures are reported through `sink.end`, so even a refused watch
   * is opened, and then ended at once.
   *
   * A watch ends in one of three ways, each of which runs `cleanUp`:
   *   - The caller closes it (`close`).
   *   - This class refuses it (`endWithRefusal`).
   *   - The cluster client ends it.
   */
  #openWatch(request: WatchRequest, sink: WatchSink): Watch {
    let hasEnded = false;
    const limitedUser = this.#authorizer.limitedUser;
    const rateLimited = limitedUser && this.#limits.acquireWatch(limitedUser);
    const holding = rateLimited ?? this.#shareHolder.hold('open watches');
    const unsubscribe = this.#access.onChange(() => {
      const reason = this.#authorizer.cachedRefusal(needsOfWatch, request);
      if (reason !== undefined) endWithRefusal(reason);
      else if (watch instanceof HorizonGate) watch.onRulesChanged();
    });
    const cleanUp = (): void => {
      const holdsSlot = !hasEnded && limitedUser !== undefined && rateLimited === undefined;
      if (holdsSlot) this.#limits.releaseWatch(limitedUser);
      if (!isFailure(holding)) holding.release();
      hasEnded = true;
      unsubscribe();
    };
    const close = (): void => {
      cleanUp();
      watch.close();
    };
    const endWithRefusal = (reason: Failure): void => {
      if (hasEnded) return;
      const { delivered } = watch;
      close();
      sink.end(reason, delivered);
    };
    const watch = this.#watchWithinHistory(request, {
      open: (revision: Revision) => sink.open(revision),
      deliver: (revision) => sink.deliver(revision),
      end: (reason, delivered) => {
        cleanUp();
        sink.end(reason, delivered);
      },
    });
    const refusal = isFailure(holding)
      ? holding
      : this.#authorizer.cachedRefusal(needsOfWatch, request);
    // Deferred, so that the caller has the watch before being notified that it has ended.
    if (refusal !== undefined) queueMicrotask(() => endWithRefusal(refusal));
    return {
      get delivered() {
        return watch.delivered;
      },
      resume: () => watch.resume(),
      close,
    };
  }

  #watchWithinHistory(request: WatchRequest, sink: WatchSink): Watch {
    if (request.after === undefined) return this.#client.watch(request, sink);
    return new HorizonGate(this.#history, request, sink, (gated) =>
      this.#client.watch(request, gated),
    );
  }
}
