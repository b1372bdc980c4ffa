/**
 * A client on the engine's network that writes one key after another, and repeats a write until a
 * gateway acknowledges it.
 */
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { eventually } from '@kvstore/testing';
import { type Engine, until } from './engine.ts';
import { KEYS, type Project } from './project.ts';

const WRITE_MS = 180_000;
/** A script that prints each key that was acknowledged. It exits when its standard input ends. */
const PROGRAM = `
  process.stdin.on('end', () => process.exit()).resume();
  for (let number = 1; ; number++) {
    const key = 'written/' + Math.floor(number / 500) + '/' + number;
    for (let isDone = false; !isDone; await new Promise((resolve) => setTimeout(resolve, 100))) {
      const request = { method: 'PUT', body: 'x', signal: AbortSignal.timeout(2000) };
      const write = (keys) => fetch(keys + '/' + key, request).then((answer) => answer.text().then(() => answer.ok), () => false);
      for (const keys of process.argv.slice(1)) isDone ||= await write(keys);
    }
    console.log(key);
  }`;

export class ComposeWriter {
  readonly #project: Project;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #closed: Promise<unknown>;
  readonly #acknowledged: string[] = [];

  /** Each write tries gateway-1, and then gateway-2. */
  constructor(engine: Engine, project: Project) {
    const urls = [8080, 8081].map((port) => KEYS.replace('8080', String(project.port(port))));
    this.#project = project;
    this.#child = engine.spawn([
      process.execPath,
      '--input-type=module',
      '--eval',
      PROGRAM,
      ...urls,
    ]);
    this.#closed = once(this.#child, 'close');
    createInterface(this.#child.stdout).on('line', (key) => this.#acknowledged.push(key));
  }

  /** The number of acknowledged writes. */
  get count(): number {
    return this.#acknowledged.length;
  }

  /** Resolves when a write that began after this call is acknowledged. */
  untilWritten(): Promise<void> {
    const before = this.count;
    return eventually('a write is acknowledged', () => this.count > before + 1, WRITE_MS);
  }

  async stop(): Promise<void> {
    this.#child.stdin.end();
    await this.#closed;
  }

  /** The acknowledged keys that the store lacks. */
  async lostKeys(): Promise<readonly string[]> {
    const acknowledged = [...this.#acknowledged];
    const found = new Set<string>();
    // Each prefix has fewer keys than a page of a listing.
    for (const batch of new Set(acknowledged.map((key) => key.replace(/\d+$/, '')))) {
      await until(`${batch} is listed`, async () => {
        const { status, body } = await this.#project.request(`${KEYS}?prefix=${batch}&limit=1000`);
        for (const key of body.match(/(?<=")written\/[\d/]+(?=")/g) ?? []) found.add(key);
        return status === 200;
      });
    }
    return acknowledged.filter((key) => !found.has(key));
  }
}
