/** Two state machines that exchange the namespace `default` as gateways would. */
import {
  type ActiveAction,
  type ActivePosition,
  type ActiveResult,
  type ActiveState,
  type Command,
  decodeResult,
  type Outcome,
  System,
} from '@kvstore/state-machine';
import { assert, decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { TestMachine, write } from '../../../../../model/state-machine/src/machine.test-support.ts';
import { encodeActiveParts } from './parts.ts';

let epochs = 0;

export function active(action: ActiveAction): Command {
  return { kind: 'active-active', ...write, action };
}

export class Side extends TestMachine {
  readonly #winsTies: boolean;

  constructor(winsTies: boolean) {
    super();
    this.#winsTies = winsTies;
    this.raise();
    this.clock(1_000_000);
  }

  get state(): ActiveState {
    return this.read().states[0] as ActiveState;
  }

  /** The number of pairs that are stored for active-active. */
  get pairs(): number {
    return this.store.pairs().filter(({ key }) => key[0] === 0 && key[1] === System.active).length;
  }

  do(command: Command): Outcome {
    return this.run([command])[0] as Outcome;
  }

  add(more: Partial<Extract<ActiveAction, { kind: 'add' }>> = {}): Outcome {
    const { statistics, revision } = this.machine;
    const emptyAt = statistics.keys === 0 ? revision : undefined;
    const settings = { peer: 'other', winsTies: this.#winsTies, backlogMax: 10_000, emptyAt };
    return this.do(active({ kind: 'add', epoch: (epochs += 1_000_000), ...settings, ...more }));
  }

  read(after?: ActivePosition): ActiveResult {
    const bytes = this.machine.query({ kind: 'active', namespace: 'default', after }, () => false);
    return decodeResult('active', bytes) as ActiveResult;
  }

  /** The commands for the next page of `peer`. */
  fetch(peer: Side): { readonly commands: Command[]; readonly page: ActiveResult } {
    const { cursor, step } = this.state;
    const page = peer.read(cursor);
    if (page.next.stamp > (peer.state.offered ?? 0)) peer.do(active({ kind: 'offer' }));
    const last = page.writes.at(-1)?.record;
    const { upload = 0, count: length = 0 } = (last?.kind === 'value' && last.chunks) || {};
    const chunks = Array.from({ length }, (_, n) => encodeUtf8(peer.chunk(upload, n) ?? ''));
    const commands = encodeActiveParts(cursor, page, chunks).map((part, n) =>
      active({ kind: 'merge', step: step + n, holder: 'g', isFirst: n === 0, syncedAt: 0, part }),
    );
    return { commands, page };
  }

  /** Returns the keys that were received. */
  pull(peer: Side): string[] {
    const keys: string[] = [];
    for (let more = true; more;) {
      const { commands, page } = this.fetch(peer);
      for (const outcome of this.run(commands)) {
        assert(outcome.kind !== 'rejected', outcome.kind === 'rejected' ? outcome.detail : '');
      }
      keys.push(...page.writes.map(({ key }) => decodeUtf8(key)));
      ({ more } = page);
    }
    return keys;
  }

  compact(): void {
    this.clock(this.machine.logTime + 200_000);
    this.do({ kind: 'compact', ...write, revision: this.machine.revision });
  }
}

export function sides(): readonly [Side, Side] {
  const both = [new Side(true), new Side(false)] as const;
  for (const side of both) side.add();
  sync(...both);
  return both;
}

export function sync(a: Side, b: Side): void {
  a.pull(b);
  b.pull(a);
  a.pull(b);
}
