/**
 * Fails each system call of a store with levels once. The store either continues with the same
 * answers, or stops with an error that names the file. Nothing that was reported durable is lost.
 */
import * as nodeFileSystem from 'node:fs';
import { NodeDisk } from '@kvstore/disk';
import type { LsmStore } from '@kvstore/lsm';
import { DiskError } from '@kvstore/std';
import { amount, some } from '@kvstore/testing';
import { cleanUp } from './engine.test-support.ts';
import {
  closeThread,
  expectEntries,
  expectSoundFiles,
  ImpatientTimers,
  openLeveled,
} from './leveled-store.test-support.ts';
import { PhaseRunner, PHASES, writeAndSettle } from './level-phases.test-support.ts';

const PARALLEL = 4;

type Calls = NonNullable<ConstructorParameters<typeof NodeDisk>[1]>;
type AnyCall = (...parameters: unknown[]) => void;
type Done = (error: Error | null, result?: unknown) => void;

/** For each error code, the calls that can fail with it. */
const FAULTS = {
  EIO: /./,
  ENOSPC: /^(open|write|mkdir|rename|fsync|fdatasync)$/,
  EMFILE: /^(open|readdir)$/,
  'a short write': /^write$/,
} as const;
type Fault = keyof typeof FAULTS;
const FAULT_NAMES = Object.keys(FAULTS) as Fault[];

/** node:fs with one fault. If no fault is set, it counts the calls that could fail. */
class FaultyCalls {
  readonly counts = new Map<Fault, number>();
  readonly calls: Calls;
  failed: string | undefined;

  constructor(fault?: Fault, at = 0) {
    const replaced = Object.entries(nodeFileSystem).filter(
      ([, call]) => typeof call === 'function',
    );
    this.calls = Object.fromEntries(
      replaced.map(([name, call]) => [
        name,
        (...parameters: unknown[]) => {
          const isNow = this.#count(name, fault, at);
          if (isNow) this.failed = name;
          if (!isNow || fault === undefined) (call as AnyCall)(...parameters);
          else fail(name, call as AnyCall, parameters, fault);
        },
      ]),
    ) as unknown as Calls;
  }

  #count(name: string, fault: Fault | undefined, at: number): boolean {
    let isNow = false;
    for (const one of FAULT_NAMES) {
      if (!FAULTS[one].test(name)) continue;
      const count = this.counts.get(one) ?? 0;
      this.counts.set(one, count + 1);
      if (one === fault && count === at) isNow = true;
    }
    return isNow;
  }
}

function fail(name: string, call: AnyCall, parameters: readonly unknown[], fault: Fault): void {
  if (fault === 'a short write') {
    const length = Math.ceil((parameters[3] as number) / 2);
    call(...parameters.with(3, length));
    return;
  }
  const done = parameters.at(-1) as Done;
  const error = Object.assign(new Error(`${fault}: injected`), { code: fault, syscall: name });
  // The system closes a file also if it reports an error.
  if (name === 'close') call(parameters[0], () => done(error));
  else setImmediate(() => done(error));
}

let runner: PhaseRunner;
const counted: FaultyCalls[] = [];
let injected = 0;

beforeAll(async () => {
  runner = await PhaseRunner.prepare((root) => {
    const counting = new FaultyCalls();
    counted.push(counting);
    return new NodeDisk(root, counting.calls);
  });
});
afterAll(async () => {
  await runner.close();
  await closeThread();
  await cleanUp();
  process.stdout.write(`${injected} failed calls of a store with levels\n`);
});

function expectNamed(error: unknown): void {
  expect(error).toMatchObject({
    name: expect.stringMatching(/^(Disk|Segment|Manifest)Error$/),
    code: expect.any(String),
    // The first calls are for the directories that contain that of the engine.
    message: expect.stringMatching(
      /segment|manifest|storage|incoming|directory \/|\.(partial|whole)/,
    ),
  });
}

async function failAt(phase: number, fault: Fault, at: number): Promise<void> {
  const root = runner.begin(phase);
  const timers = new ImpatientTimers();
  const faulty = new FaultyCalls(fault, at);
  let stop: (error: Error) => void = () => undefined;
  const fatal = new Promise<never>((_, reject) => (stop = reject));
  fatal.catch(() => undefined);
  const { keyring } = PHASES[phase]!;
  const options = { disk: new NodeDisk(root, faulty.calls), timers, keyring, onFatal: stop };
  let durable = 0;
  let failure: unknown;
  let store: LsmStore | undefined;
  try {
    store = await openLeveled(root, options);
    const working = runner.run(phase, store).catch((error: unknown) => {
      if (!(error instanceof DiskError && error.retryable)) throw error;
      return runner.run(phase, store!);
    });
    working.catch(() => undefined);
    await Promise.race([working, fatal]);
    // A file that could not be removed is removed before the next one is written.
    await Promise.race([writeAndSettle(store, store.applied.index + 20), fatal]);
    expectEntries(store);
    await expectSoundFiles(root);
  } catch (error) {
    failure = error;
  }
  durable = store?.durable.index ?? 0;
  await store?.close().catch((error: unknown) => (failure ??= error));
  if (failure !== undefined) expectNamed(failure);
  if (failure !== undefined && fault !== 'EIO' && store !== undefined) throw failure;

  const again = await openLeveled(root, { timers, keyring });
  expect(again.applied.index).toBeGreaterThanOrEqual(durable);
  expectEntries(again);
  await writeAndSettle(again, again.applied.index + 20);
  expectEntries(again);
  await expectSoundFiles(root);
  await again.close();
  timers.end();
  injected += 1;
}

const PARTS = amount(1, 4);
/** The long run fails every n-th call. */
const STEP = 6;
const cases = PHASES.flatMap(({ name }, phase) =>
  FAULT_NAMES.flatMap((fault) =>
    Array.from({ length: PARTS }, (_, part) => [fault, name, part + 1, phase] as const),
  ),
);

test.each(some(cases, 7))('%s, %s, part %i', async (fault, _, part, phase) => {
  const count = counted[phase]!.counts.get(fault) ?? 0;
  const points = Array.from({ length: Math.ceil(count / STEP) }, (_unused, k) => k * STEP);
  const chosen = some(points, 2).filter((_unused, n) => n % PARTS === part - 1);
  for (let first = 0; first < chosen.length; first += PARALLEL) {
    const beside = chosen.slice(first, first + PARALLEL);
    await Promise.all(
      beside.map((at) =>
        failAt(phase, fault, at).catch((error: unknown) => {
          throw new Error(`${fault} at call ${at}`, { cause: error });
        }),
      ),
    );
  }
});
