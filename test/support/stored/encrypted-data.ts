/**
 * Writes plain-text markers into everything that a client can store, and wraps the commands for
 * encryption at rest.
 */
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { ReplyOf } from '@kvstore/client';
import { kvstore } from '../command-line.ts';

const MARKER = 'zq7marker';
/** Values of 1 KiB and more go to value files, those above 1 MiB are stored in chunks. */
const VALUE_BYTES = [20, 2_000, 20, 1_200_000];

export type Encryption = NonNullable<ReplyOf<'EncryptionStatus'>['encryption']>;

export function newKeyFile(folder: string, name: string): string {
  const path = join(folder, name);
  writeFileSync(path, `${randomBytes(32).toString('base64')}\n`);
  return path;
}

function urlOf(rest: string, round: string, i: number): string {
  return `${rest}/api/v1/keys/${MARKER}-key-${round}-${i}?namespace=${MARKER}-space&timeout=30s`;
}

const valueOf = (i: number): string => ''.padEnd(VALUE_BYTES[i] as number, `${MARKER}-value `);

export async function writeMarkers(rest: string, round: string): Promise<void> {
  for (const i of VALUE_BYTES.keys()) {
    const headers = {
      'idempotency-key': `${MARKER}-once-${round}-${i}`,
    };
    const answer = await fetch(`${urlOf(rest, round, i)}&tag=${MARKER}=${MARKER}-tag`, {
      method: 'PUT',
      headers,
      body: valueOf(i),
    });
    const text = await answer.text();
    if (answer.status !== 201) throw new Error(`${answer.status}: ${text}`);
  }
}

export async function expectMarkers(rest: string, ...rounds: readonly string[]): Promise<void> {
  for (const round of rounds) {
    for (const i of VALUE_BYTES.keys()) {
      const answer = await fetch(urlOf(rest, round, i));
      expect([round, i, answer.status]).toEqual([round, i, 200]);
      expect((await answer.text()) === valueOf(i)).toBe(true);
      expect(answer.headers.get(`kv-tag-${MARKER}`)).toBe(`${MARKER}-tag`);
    }
  }
}

/**
 * Returns paths relative to `folder`. Processes may be running, so a file that disappears meanwhile
 * is skipped.
 */
export function filesWithMarker(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => contentOf(path)?.includes(MARKER))
    .map((path) => relative(folder, path));
}

function contentOf(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

export async function encryptionOf(rest: string): Promise<Encryption> {
  return (await (await fetch(`${rest}/api/v1/admin/encryption`)).json()) as Encryption;
}

/** The master keys that some stored byte needs. */
export async function keysInUse(rest: string): Promise<readonly (string | undefined)[]> {
  const { processes = [] } = await encryptionOf(rest);
  const keys = processes.flatMap(({ encrypted = [] }) => encrypted.map((each) => each.master_key));
  return [...new Set(keys)];
}

export async function reseal(rest: string, ...flags: readonly string[]): Promise<void> {
  const { code, output } = await kvstore(rest, 'encryption', 'reseal', ...flags);
  expect(output).toContain('All data is encrypted with the current master key.');
  expect(code).toBe(0);
}
