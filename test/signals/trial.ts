/**
 * Tries one line on a running cluster, while a client writes: green, the fault, red in time, the
 * repair, and green again.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Fault, type Target, withFault } from '../faults/fault.ts';
import type { Line, Signal } from './line.ts';
import { ask, gatewayOf } from './signals.ts';

const GREEN_SECONDS_MAX = 90;
const READ_PAUSE_MS = 1_500;
const WRITE_EVERY_MS = 500;

/** Returns the seconds until the last signal was seen red. */
export async function tryLine(line: Line, fault: Fault, target: Target): Promise<number> {
  const { signals, withinSeconds } = line;
  const untilAll = (colour: Colour, seconds: number, when: string): Promise<number[]> =>
    Promise.all(signals.map((signal) => until(colour, signal, target, { seconds, when })));
  await line.prepare?.(target);
  using _writer = setInterval(() => void write(target).catch(() => undefined), WRITE_EVERY_MS);
  let redAfter = [0];
  await untilAll('green', GREEN_SECONDS_MAX, 'before the fault');
  await withFault(fault.inject, target, async () => {
    if (line.isHarmless === true) {
      const endMs = performance.now() + withinSeconds * 1_000;
      while (performance.now() < endMs) {
        await sleep(READ_PAUSE_MS);
        await untilAll('green', 0, 'during a harmless fault');
      }
    } else {
      redAfter = await untilAll('red', withinSeconds, 'after the fault');
    }
    await until('green', readiness(line), target, { seconds: 5, when: 'during the fault' });
  });
  await untilAll('green', GREEN_SECONDS_MAX, 'after the repair');
  return Math.max(...redAfter);
}

type Colour = 'green' | 'red';

/** Only a reading that began after the deadline fails the test, so a slow observer does not. */
async function until(
  colour: Colour,
  signal: Signal,
  target: Target,
  { seconds, when }: { readonly seconds: number; readonly when: string },
): Promise<number> {
  const beganMs = performance.now();
  for (;;) {
    const elapsed = (performance.now() - beganMs) / 1_000;
    const { isRed, seen } = await signal
      .read(target)
      .catch((error: unknown) => ({ isRed: undefined, seen: String(error) }));
    if (isRed === (colour === 'red')) return elapsed;
    if (elapsed >= seconds) {
      throw new Error(`not ${colour} within ${seconds} s ${when}: ${signal.title}\n${seen}`);
    }
    await sleep(READ_PAUSE_MS);
  }
}

/** Probes act on the status code of `/readyz`, so it must not change where a process can serve. */
function readiness({ mayBeUnready }: Line): Signal {
  return {
    title: 'the status code of /readyz',
    async read(target) {
      const isExempt = (name: string): boolean =>
        mayBeUnready === 'all' || (mayBeUnready === 'victims' && target.victims.includes(name));
      for (const name of target.cluster.processesOf('consensus', 'storage', 'gateway')) {
        if (isExempt(name)) continue;
        const answer = await ask(target, name, '/readyz');
        const seen = `${name}: ${await answer.text()}`;
        if (!answer.ok) return { isRed: true, seen };
      }
      return { isRed: false, seen: '' };
    },
  };
}

async function write(target: Target): Promise<void> {
  const url = `${gatewayOf(target)}/api/v1/keys/signals?timeout=2s`;
  const signal = AbortSignal.timeout(3_000);
  await (await fetch(url, { method: 'PUT', body: 'a', signal })).text();
}
