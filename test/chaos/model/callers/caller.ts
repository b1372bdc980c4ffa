/** A program that works as one person through one interface. It records each call, and the actions record its claims. */
import type { CallOptions, KvClient, OperationName, ReplyOf, RequestOf } from '@kvstore/client';
import { Dice, type Seen } from '@kvstore/testing';
import { satisfies } from 'semver';
import type { Focus } from '../actions/focus.ts';
import type { Answer, Call, Claim, History, Violation } from '../history.ts';
import { type Need, type Person, READER, type Rights, SHARED_FOLDER } from '../people.ts';
import { messagesOfAction, TAKES_MESSAGE } from './messages.ts';
import { fieldPathsOf } from '../reach/request-fields.ts';
import { drawDocument } from '../values.ts';
import { ClientWire } from '../wires/client-wire.ts';
import { CallError, type Fields, isUnknown, type Wire } from '../wires/wire.ts';

/** What all callers of a seed share. */
export interface Scene {
  readonly history: History;
  readonly rights: Rights;
  /** The revision at which the run began. */
  readonly base: number;
  /** The most keys that one action may use. */
  readonly keysMax: number;
  readonly hasSmallMemory: boolean;
  /** The version under test. */
  readonly version: string;
  readonly drawTimeoutMs: (dice: Dice) => number;
}

export interface Result<Reply> {
  readonly call: Call;
  /** Undefined if the call has failed. */
  readonly reply: Reply | undefined;
  /** The further members of its error, if a plain protocol gives them. */
  readonly details?: Fields;
}

type Intent = Pick<Call, 'name' | 'needs' | 'message'> & {
  readonly request: object;
  readonly answerCodes?: readonly string[];
};

const EXCEPTION = { code: 'AN_EXCEPTION', details: {} };
const TEXT_LENGTH_MAX = 48;
const LIST_LENGTH_MAX = 4;
const RECENT_REVISIONS = 100;
/** The larger size goes to a value file. */
const DENSE_BYTES = [100, 100, 100, 1_100];

export class Caller {
  readonly name: string;
  readonly person: Person;
  readonly wire: Wire;
  readonly scene: Scene;
  /** The last known state of keys, for conditions that often hold. */
  readonly seen = new Map<string, Partial<Seen>>();
  /** The highest revision in its answers. */
  revision: number;
  /** The last time that it has read at, with the revision of the answer. */
  knownTime: { readonly time: string; readonly revision: number } | undefined;
  /** The dice and the calls of the current action. */
  dice = new Dice(0);
  calls: Call[] = [];
  /** Set in the dense phase. */
  focus: Focus | undefined;
  #timeoutMs = 0;
  #ids = 0;
  #drawMessage: () => string | undefined = () => undefined;

  constructor(name: string, person: Person, wire: Wire, scene: Scene) {
    this.name = name;
    this.person = person;
    this.wire = wire;
    this.scene = scene;
    this.revision = scene.base;
  }

  /** Undefined for a caller of a plain protocol. */
  get client(): KvClient | undefined {
    return this.wire instanceof ClientWire ? this.wire.kv : undefined;
  }

  get usesGraphql(): boolean {
    return this.name.endsWith('graphql');
  }

  get home(): string {
    return this.person === READER ? SHARED_FOLDER : this.scene.rights.folderOf(this.person);
  }

  /** An action with the same seed makes the same choices. */
  beginAction(seed: number, focus?: Focus): void {
    this.focus = focus;
    this.dice = new Dice(seed);
    this.calls = [];
    this.#timeoutMs = this.scene.drawTimeoutMs(new Dice(seed + 1));
    this.#drawMessage = messagesOfAction(new Dice(seed + 2));
  }

  /** Now and then, this is a folder that the person may not use. */
  drawFolder(): string {
    const { dice, scene, home, focus } = this;
    if (focus !== undefined) return focus.folder;
    return dice.pick(dice.oneIn(5) ? scene.rights.folders : [SHARED_FOLDER, home]);
  }

  /** Now and then, a request uses a second folder. */
  drawFolderBeside(usual: string): string {
    const { dice, scene } = this;
    return dice.oneIn(8) ? dice.pick(scene.rights.folders) : usual;
  }

  drawRecentRevision(dice = this.dice): number {
    return Math.max(this.scene.base, this.revision - dice.below(RECENT_REVISIONS));
  }

  /** Lets an action leave out the options that a release under test lacks. */
  hasVersion(version: string): boolean {
    return satisfies(this.scene.version, `>=${version}`);
  }

  nextId(): string {
    return `${this.name}.${++this.#ids}`;
  }

  drawDocument(key: string, bytes?: number): string {
    return drawDocument(
      this.dice,
      key,
      this.nextId(),
      bytes ?? (this.focus && this.dice.pick(DENSE_BYTES)),
    );
  }

  send<Name extends OperationName>(
    name: Name,
    given: RequestOf<Name>,
    needs: readonly Need[],
    answerCodes: readonly string[] = [],
  ): Promise<Result<ReplyOf<Name>>> {
    const message = TAKES_MESSAGE.has(name) ? this.#drawMessage() : undefined;
    const request = message === undefined ? given : { ...given, message };
    return this.#record({ name, request, needs, answerCodes, message }, async () => {
      const reply = await this.wire.call(name, request, this.#timeoutMs);
      for (const path of fieldPathsOf(name, request)) this.scene.history.usedFields.add(path);
      return reply;
    });
  }

  /** Calls a method that only the client has. */
  use<Reply>(
    intent: Intent,
    run: (kv: KvClient, options: CallOptions) => Promise<Reply>,
  ): Promise<Result<Reply>> {
    return this.#record(intent, () => (this.wire as ClientWire).use(this.#timeoutMs, run));
  }

  /** Gives an item of a batch a result and rights of its own. */
  itemOf<Item extends { readonly code?: string; readonly detail?: string }>(
    { call, reply }: Result<{ readonly results?: readonly Item[] }>,
    index: number,
    own: Pick<Call, 'needs' | 'answerCodes'>,
  ): Result<Item> {
    // A batch without an answer may have applied this item, even if another one is forbidden.
    if (reply === undefined) return { call: { ...call, needs: own.needs }, reply };
    const item = reply.results?.[index];
    const { code = 'OK', detail = '' } = item ?? { code: 'NO_RESULT' };
    const itemCall = {
      ...call,
      ...own,
      name: `an item of ${call.name}`,
      code,
      detail: `#${index} ${detail}`,
    };
    return { call: this.#add(itemCall), reply: code === 'OK' ? item : undefined };
  }

  /** Records a write. Without an answer, the error of its call says whether it may have been applied. */
  claim(claim: Omit<Claim, 'answer'>, answer: Claim['answer'] | undefined): void {
    if (typeof answer === 'object') this.revision = Math.max(this.revision, answer.revision ?? 0);
    const failure = isUnknown(claim.call.code) ? 'unknown' : 'refused';
    this.scene.history.claims.push({ ...claim, answer: answer ?? failure });
  }

  /** Records a read that is not made of gets. */
  observe(call: Call, answer: Omit<Answer, 'changed'>): void {
    this.claim({ call, plan: () => ({}) }, { ...answer, changed: false });
  }

  report(rule: Violation['rule'], reason: string): void {
    this.scene.history.violations.push({ rule, reason, calls: [...this.calls] });
  }

  async #record<Reply>(intent: Intent, run: () => Promise<Reply>): Promise<Result<Reply>> {
    const { name, needs, request, answerCodes = [], message } = intent;
    const begun = {
      caller: this.name,
      person: this.person,
      author: this.scene.rights.authorOf(this.person),
      message,
      name,
      needs,
      answerCodes,
      request: shortened(request),
      call: performance.now(),
    };
    const end = (code: string, detail: string) =>
      this.#add({ ...begun, return: performance.now(), code, detail });
    try {
      const reply = await run();
      return { call: end('OK', shortened(reply)), reply };
    } catch (error) {
      const { code, details } = error instanceof CallError ? error : EXCEPTION;
      return { call: end(code, String(error)), reply: undefined, details };
    }
  }

  #add(call: Call): Call {
    this.calls.push(call);
    this.scene.history.calls.push(call);
    return call;
  }
}

function shortened(json: unknown): string {
  return JSON.stringify(json ?? null, (_name, value: unknown) => {
    if (typeof value === 'string' && value.length > TEXT_LENGTH_MAX) {
      return `${value.slice(0, TEXT_LENGTH_MAX / 2)}… (${value.length})`;
    }
    const isLong = Array.isArray(value) && value.length > LIST_LENGTH_MAX;
    return isLong ? [value[0] as unknown, `… (${value.length})`] : value;
  });
}
