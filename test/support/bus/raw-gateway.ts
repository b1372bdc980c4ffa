/** A minimal gateway that proposes exactly the batches that a test gives it. */
import {
  appendCommand,
  beginBatch,
  type Bus,
  decodeOutcomesFrame,
  decodeProposeReply,
  encodeOutcomesQuery,
  encodePropose,
  FrameCodec,
  FrameKind,
  OutcomeStatus,
  Subjects,
} from '@kvstore/contract';
import { ByteWriter, logIndex, type NodeId, term } from '@kvstore/std';
import {
  decodeOutcomes,
  encodeCommand,
  FEATURE_LEVEL,
  type Outcome,
  RejectCode,
} from '@kvstore/state-machine';
import { eventually } from '@kvstore/testing';

const ANSWER_MS = 30_000;

type Outcomes = ReturnType<typeof decodeOutcomesFrame>;
type Encodable = Parameters<typeof encodeCommand>[1];

/** The cluster that the gateway talks to, such as a `LocalCluster`. */
export interface RawTarget {
  readonly bus: Bus;
  readonly identity: {
    readonly cluster: string;
    readonly group: string;
    readonly secret: Uint8Array;
  };
  /** The first node is the initial `leader` and `home`. A test can change both. */
  readonly nodes: readonly NodeId[];
}

export class RawGateway {
  /** The node that receives the proposals. */
  leader: NodeId;
  /** The node that is asked for outcomes. */
  home: NodeId;
  readonly #bus: Bus;
  readonly #name: string;
  readonly #subjects: Subjects;
  readonly #frames: FrameCodec;

  constructor({ bus, identity, nodes }: RawTarget, name = 'raw') {
    this.#bus = bus;
    this.#name = name;
    this.leader = nodes[0] as NodeId;
    this.home = nodes[0] as NodeId;
    this.#subjects = new Subjects(identity.cluster, identity.group);
    this.#frames = new FrameCodec({
      ...identity,
      sender: { role: 'gateway', name, incarnation: 1 },
    });
  }

  /** Registers a session; resolves with its id. */
  async register(): Promise<number> {
    const command = { kind: 'register-session', ttlMs: 60_000 } as const;
    let outcome = await this.#registered(command);
    // The form of registration that every build knows is refused once the cluster has a higher
    // level.
    if (outcome.kind === 'rejected' && outcome.code === RejectCode.featureLevel) {
      outcome = await this.#registered({ ...command, knows: FEATURE_LEVEL });
    }
    if (outcome.kind !== 'session-registered') throw new Error(`no session: ${outcome.kind}`);
    return outcome.session;
  }

  async #registered(command: Encodable): Promise<Outcome> {
    let outcome: Outcome | undefined;
    const subject = this.#subjects.gatewayOutcomes(this.#name);
    const subscription = this.#bus.subscribe(subject, ({ payload }) => {
      outcome ??= firstOutcome(
        this.#frames.receive(payload, FrameKind.outcomes, decodeOutcomesFrame)!.body,
      );
    });
    await this.propose(0, 77, [command]);
    await eventually('there is an outcome', () => outcome !== undefined);
    subscription.unsubscribe();
    return outcome!;
  }

  /** Returns the index at which the batch was committed. */
  async propose(session: number, batchNo: number, commands: readonly Encodable[]): Promise<number> {
    const writer = new ByteWriter(64);
    beginBatch(writer, { session, batchNo, doneBelow: 1, commands: commands.length });
    for (const command of commands) appendCommand(writer, (into) => encodeCommand(into, command));
    const route = { home: this.home, gateway: this.#name };
    const body = encodePropose({ route, batch: writer.finish() });
    const answer = await this.#bus.request(
      this.#subjects.consensus(this.leader, 'propose'),
      this.#frames.seal(FrameKind.propose, term(0), body),
      ANSWER_MS,
    );
    const reply = this.#frames.receive(answer, FrameKind.proposeReply, decodeProposeReply)!.body;
    if (reply.kind !== 'committed') throw new Error(reply.kind);
    return reply.index;
  }

  /** Proposes a batch of one command and asks the home for its outcome. */
  async decide(session: number, batchNo: number, command: Encodable): Promise<Outcome> {
    const index = await this.propose(session, batchNo, [command]);
    const body = encodeOutcomesQuery({ session, minIndex: logIndex(index), batches: [batchNo] });
    let outcomes: Outcomes | undefined;
    await eventually('the home has applied it', async () => {
      const answer = await this.#bus.request(
        this.#subjects.storage(this.home, 'outcomes'),
        this.#frames.seal(FrameKind.outcomesQuery, term(0), body),
        ANSWER_MS,
      );
      outcomes = this.#frames.receive(answer, FrameKind.outcomes, decodeOutcomesFrame)!.body;
      return outcomes.batches[0]?.status !== OutcomeStatus.behind;
    });
    return firstOutcome(outcomes!);
  }
}

function firstOutcome({ batches }: Outcomes): Outcome {
  const batch = decodeOutcomes(batches[0]!.bytes);
  if (batch.kind !== 'applied') throw new Error(batch.kind);
  return batch.outcomes[0]!;
}
