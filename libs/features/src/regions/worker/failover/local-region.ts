/**
 * Reads and updates the local region of a failover pair. The region's role is part of the mirror
 * state. The region's failover state is a definition with a JSON body.
 *
 * The name of that definition consists of the cluster id, the generation, and the key of the lock
 * at the witness (the third store, which decides a failover). A generation is a block of 2^44
 * revisions, and a newer primary has a higher generation. A store that starts over looks under a
 * different name, and so finds no failover state. Only `advance` takes a state along to a new
 * generation.
 */
import {
  Definitions,
  type DefinitionsClient,
  type KvCluster,
  LINEARIZABLE,
} from '@kvstore/cluster-client';
import { type Failure, isFailure } from '@kvstore/contract';
import type { DefinitionId } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { generationOf } from '../../apply/generations.ts';
import { FAILOVER_KIND } from '../../apply/local-kinds.ts';
import { ageMsOf, isClaimed } from '../mirror/document.ts';
import { advanceGeneration, demote, isIncomplete, promote } from '../mirror/roles.ts';
import { INITIAL_FAILOVER_STATE, type FailoverState, type Region } from './facts.ts';

type Client = DefinitionsClient & Pick<KvCluster, 'logTimeMs'>;

/** The version of a definition that does not exist. */
const NOT_STORED = 0;

export class LocalRegion {
  readonly #client: Client;
  readonly #definitions: Definitions;
  readonly #cluster: () => string;
  readonly #lockKey: string;
  readonly #timeoutMs: number;

  /**
   * `cluster` returns the cluster's id, and is called only after the cluster has answered a query.
   * `key` is the key of the lock at the witness.
   */
  constructor(client: Client, cluster: () => string, key: string, timeoutMs: number) {
    this.#client = client;
    this.#definitions = new Definitions(client, 'failover');
    this.#cluster = cluster;
    this.#lockKey = key;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Reads the failover state before the role. The order matters.
   *
   * To give way to its peer, a region first stores the phase 'yielded', and is then demoted. When
   * the peer sees both, it concludes that writes here have stopped. If the role were read first,
   * this could happen:
   *   1. The role is read as 'demoted', from an earlier demotion.
   *   2. The region becomes the primary again, and later stores 'yielded'.
   *   3. The phase is read. The peer sees both, although the region is still the primary.
   */
  async read(): Promise<Omit<Region, 'writeProblem'> | Failure> {
    const storedStates = await this.#definitions.list(FAILOVER_KIND, this.#timeoutMs);
    if (isFailure(storedStates)) return storedStates;
    const mirror = await this.#client.query({ kind: 'mirror' }, LINEARIZABLE, this.#timeoutMs);
    if (isFailure(mirror)) return mirror;
    // `source` is the cluster that this region follows or has followed. `turn` counts the region's
    // role changes.
    const { role, source, turn, cursor, problem } = mirror.result;
    const { logTimeMs } = this.#client;
    const cluster = this.#cluster();
    const generation = generationOf(mirror.revision);
    const { name } = this.#idOf({ cluster, generation });
    const found = storedStates.find(({ id }) => id.name === name);
    // 'copying' stands for any store that lacks some of its source's data: an edge (a mirror of one
    // prefix), or a standby whose copy is incomplete.
    const isCopying = role === 'edge' || isIncomplete(mirror.result);
    return {
      cluster,
      source,
      generation,
      role: isCopying ? 'copying' : role,
      turn,
      state:
        found === undefined
          ? INITIAL_FAILOVER_STATE
          : (JSON.parse(decodeUtf8(found.body)) as FailoverState),
      version: found?.version ?? NOT_STORED,
      revision: mirror.revision,
      copiedRevision: cursor,
      isCopyRunning: problem === '' && isClaimed(mirror.result, logTimeMs),
      copyAgeMs: ageMsOf(mirror.result, logTimeMs) ?? Infinity,
    };
  }

  /**
   * Stores `state` by compare-and-set against `region.version`, which is 0 if no state is stored
   * yet. Returns the new version, or undefined if the state was changed concurrently or the outcome
   * is unknown.
   */
  async store(region: Region, state: FailoverState): Promise<number | undefined> {
    const body = encodeUtf8(JSON.stringify(state));
    const result = await this.#definitions.set(
      this.#idOf(region),
      body,
      region.version,
      this.#timeoutMs,
    );
    return isFailure(result) ? undefined : result.version;
  }

  /** Returns the failure, or undefined on success. */
  async promote(): Promise<Failure | undefined> {
    const result = await promote(this.#client, { kind: 'forced' }, this.#timeoutMs);
    return isFailure(result) ? result : undefined;
  }

  async demote(): Promise<Failure | undefined> {
    const result = await demote(this.#client, this.#timeoutMs);
    return isFailure(result) ? result : undefined;
  }

  /**
   * Moves the region to `generation`. The failover state holds the id that pairs the region with
   * its peer, and must not go missing in this move. So the state for the new generation is stored
   * before the move. CONDITION_FAILED from that write only means that the state is stored already.
   */
  async advance(
    region: Region,
    generation: number,
    state: FailoverState,
  ): Promise<Failure | undefined> {
    const id = this.#idOf({ cluster: region.cluster, generation });
    const body = encodeUtf8(JSON.stringify(state));
    const stored = await this.#definitions.set(id, body, NOT_STORED, this.#timeoutMs);
    if (isFailure(stored) && stored.code !== 'CONDITION_FAILED') return stored;
    const result = await advanceGeneration(this.#client, generation, this.#timeoutMs);
    return isFailure(result) ? result : undefined;
  }

  #idOf({ cluster, generation }: Pick<Region, 'cluster' | 'generation'>): DefinitionId {
    return {
      kind: FAILOVER_KIND,
      namespace: '',
      name: `${cluster}/${generation}/${this.#lockKey}`,
    };
  }
}
