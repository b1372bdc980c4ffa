/** Sets the wall clock of real processes with libfaketime. Their monotonic clocks stay right. */
import { globSync, renameSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { needs } from '@kvstore/testing';

/** libfaketime reads its file again when more than one whole second has passed. */
const NOTICED_MS = 2_100;

/** The environment of a process whose clock is set by `file`. The clock is right at first. */
export function fakeClock(file: string): Readonly<Record<string, string>> {
  const [library] = globSync('/usr/lib{,64,/*-linux-*}/faketime/libfaketimeMT.so.1');
  needs(library !== undefined, 'libfaketime');
  writeFileSync(file, '+0');
  return {
    LD_PRELOAD: library,
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_CACHE_DURATION: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    FAKETIME_FORCE_MONOTONIC_FIX: '0',
    FAKETIME_DISABLE_SHM: '1',
    NO_FAKE_STAT: '1',
  };
}

/** Resolves when the next reading of the clock is off by `aheadMs`. */
export async function setFakeClock(file: string, aheadMs: number): Promise<void> {
  writeFileSync(`${file}.new`, `${aheadMs < 0 ? '' : '+'}${aheadMs / 1_000}`);
  renameSync(`${file}.new`, file);
  await sleep(NOTICED_MS);
}
