/**
 * A script uses an object of the client on keys that nobody else writes, so it knows each answer beforehand. Its keys
 * are in a namespace that the change log does not cover. It ends at its first error, which the rule `progress` judges.
 */
import { isDeepStrictEqual } from 'node:util';
import type { KvClient } from '@kvstore/client';
import type { Dice } from '@kvstore/testing';
import type { Caller } from '../../callers/caller.ts';
import { writes } from '../../people.ts';
import { CALM_TIMEOUT_MS } from '../../wires/client-wire.ts';

export type Script = (scene: ScriptScene) => Promise<void>;

export interface ScriptScene {
  readonly kv: KvClient;
  /** A new prefix. */
  readonly folder: string;
  readonly dice: Dice;
  /** For watches. It aborts when the script ends, or has waited too long. */
  readonly signal: AbortSignal;
  /** Reports a violation of `once` unless the two are equal. */
  readonly check: (what: string, told: unknown, expected: unknown) => void;
}

const NAMESPACE = 'scripts';
const SCRIPT_MS_MAX = 4 * CALM_TIMEOUT_MS;

export async function runScript(caller: Caller, script: Script): Promise<void> {
  const folder = `${caller.home}${caller.nextId()}/`;
  const check = (what: string, told: unknown, expected: unknown): void => {
    if (isDeepStrictEqual(told, expected)) return;
    caller.report(
      'once',
      `${what} is wrong: ${JSON.stringify(told)} instead of ${JSON.stringify(expected)}`,
    );
  };
  const ending = new AbortController();
  const timer = setTimeout(() => ending.abort(), SCRIPT_MS_MAX);
  // The start of a watch takes no timeout, and a busy machine can exceed the default.
  const answerCodes = ['DEADLINE_EXCEEDED'];
  const intent = { name: script.name, request: { folder }, needs: [writes(folder)], answerCodes };
  await caller.use(intent, (kv) =>
    script({
      kv: kv.namespace(NAMESPACE),
      folder,
      dice: caller.dice,
      signal: ending.signal,
      check,
    }),
  );
  clearTimeout(timer);
  ending.abort();
}
