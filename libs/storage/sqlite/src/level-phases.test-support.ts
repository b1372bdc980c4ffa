/**
 * For tests: the life of a store with levels, in phases. Each begins with the files that the one
 * before has left, so a test need not run them all to interrupt one.
 */
import { cpSync } from 'node:fs';
import type { Keyring } from '@kvstore/encryption';
import type { LsmStore } from '@kvstore/lsm';
import type { Disk } from '@kvstore/std';
import { amount, MemoryKeyring } from '@kvstore/testing';
import { temporaryRoot } from './engine.test-support.ts';
import {
  copySnapshot,
  expectEntries,
  expectSoundFiles,
  openLeveled,
  plainFiles,
  RAISED_AT,
  settled,
  writeUpTo,
} from './leveled-store.test-support.ts';
import { StoreEncryption } from './store-encryption.ts';

interface Phase {
  readonly name: string;
  /** If absent, encryption is off. */
  readonly keyring?: Keyring;
  /** The work of the phase, which can be repeated after it has failed. */
  readonly work: (store: LsmStore, source: LsmStore) => Promise<void>;
}

export async function writeAndSettle(store: LsmStore, ...ends: readonly number[]): Promise<void> {
  for (const end of ends) {
    await writeUpTo(store, end);
    await settled(store);
  }
}

const firstKeyring = new MemoryKeyring('first');
const secondKeyring = new MemoryKeyring('second', ['first']);

/** Reseals concurrently with writes, with a new data key. */
async function reseal(store: LsmStore, keyring: MemoryKeyring, end: number): Promise<void> {
  await writeAndSettle(store, end - 20);
  keyring.rotate();
  const data = new StoreEncryption(store, keyring, () => []);
  await Promise.all([data.reseal(), writeUpTo(store, end)]);
  await settled(store);
  const { masterKey } = keyring.current().wrapped;
  const bytesByMasterKey = { [masterKey]: store.statistics.segmentBytes };
  expect(data.usage()).toEqual({ plaintextBytes: 0, bytesByMasterKey, plainLeftovers: [] });
}

const PLAIN_PHASES: readonly Phase[] = [
  {
    name: 'the format of the release',
    work: (store) => writeAndSettle(store, 60, RAISED_AT - 1),
  },
  { name: 'the raise to levels', work: (store) => writeAndSettle(store, 180) },
  {
    name: 'compactions beside a snapshot that is read',
    work: async (store) => {
      const held = store.snapshot();
      try {
        await writeAndSettle(store, 220, 250);
        for (const [file, bytes] of held.files.entries()) {
          expect(await held.read(file, 0, bytes)).toHaveLength(bytes);
        }
      } finally {
        held.release();
      }
      await writeAndSettle(store, 280);
    },
  },
  {
    name: 'a snapshot that is installed',
    work: async (store, source) => {
      if (store.applied.index < source.applied.index) await copySnapshot(source, store);
      await writeAndSettle(store, 400);
    },
  },
];

const ENCRYPTED_PHASES: readonly Phase[] = [
  {
    name: 'a rotation of the data key, and the first reseal',
    keyring: firstKeyring,
    work: (store) => reseal(store, firstKeyring, 440),
  },
  {
    name: 'a change of the master key',
    keyring: secondKeyring,
    work: (store) => reseal(store, secondKeyring, 480),
  },
];

/** A quick run skips the encrypted phases. `encryption.test.ts` covers the reseal there, without faults. */
export const PHASES = [...PLAIN_PHASES, ...ENCRYPTED_PHASES.slice(0, amount(0, Infinity))];

export class PhaseRunner {
  /** The store of another storage, which sends its snapshot. */
  readonly #source: LsmStore;
  /** The files at the beginning of each phase. */
  readonly #roots: readonly string[];

  private constructor(source: LsmStore, roots: readonly string[]) {
    this.#source = source;
    this.#roots = roots;
  }

  /** Runs all phases once. `diskOf` gives the disk of a phase, which can count what it does. */
  static async prepare(diskOf: (root: string, phase: number) => Disk): Promise<PhaseRunner> {
    const source = await openLeveled(temporaryRoot(), { label: 'cluster/g0/n2' });
    await writeAndSettle(source, 160, 260, 350);
    const roots = [temporaryRoot()];
    for (const [phase, { work, keyring }] of PHASES.entries()) {
      const root = copyOf(roots[phase] as string);
      const store = await openLeveled(root, { disk: diskOf(root, phase), keyring });
      await work(store, source);
      expectEntries(store);
      await expectSoundFiles(root);
      await store.close();
      expect(plainFiles(root).length > 0).toBe(keyring === undefined);
      roots.push(root);
    }
    return new PhaseRunner(source, roots);
  }

  /** A new directory with the files at the beginning of the phase. */
  begin(phase: number): string {
    return copyOf(this.#roots[phase] as string);
  }

  run(phase: number, store: LsmStore): Promise<void> {
    return (PHASES[phase] as Phase).work(store, this.#source);
  }

  close(): Promise<void> {
    return this.#source.close();
  }
}

function copyOf(root: string): string {
  const copy = temporaryRoot();
  cpSync(root, copy, { recursive: true });
  return copy;
}
