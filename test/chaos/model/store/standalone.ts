/** The single process of `kvstore start`, which is killed, stopped or frozen. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '@kvstore/testing';
import { preloaded } from '../../../faults/preloaded/preloaded.ts';
import { Member } from '../../../support/member.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import type { Circumstances } from '../circumstances.ts';
import { configure, type Deployment, FAULT_MS, holdLevel, needsClocks } from './deployment.ts';
import { OUTAGES_OF_ONE_NODE } from './outages.ts';

export async function startStandalone(
  circumstances: Circumstances,
  firstBuild: string,
): Promise<Deployment> {
  const { path: folder, remove } = temporaryDirectory();
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(remove);
  const ports = { http: await freePort(), grpc: await freePort() };
  const env = { ...(needsClocks(circumstances) && preloaded(folder, 'clock')) };
  const logins = await configure(circumstances, {
    folder,
    dataDir: folder,
    setVariables: (variables) => Object.assign(env, variables),
    onStop: (step) => cleanup.defer(async () => void (await step())),
  });
  let build = firstBuild;
  const started: Member[] = [];
  const node = () => started.at(-1)!;
  const start = async () => {
    started.push(await Member.start({ dataDir: folder, build, ports, env }));
  };
  const faults = {
    kill: () => node().kill().then(start),
    restart: () => node().stop().then(start),
    async freeze() {
      process.kill(node().pid, 'SIGSTOP');
      await sleep(FAULT_MS);
      process.kill(node().pid, 'SIGCONT');
    },
  };
  const restart = (next: string) => {
    build = next;
    return faults.restart();
  };
  const outage = OUTAGES_OF_ONE_NODE.find((name) => name === circumstances.outage);
  await start();
  cleanup.defer(() => node().kill());
  const running = cleanup.move();
  return {
    folder,
    logins,
    gateways: [{ http: node().rest, grpc: node().grpc }],
    async disturb() {
      if (outage !== undefined) await faults[outage]();
    },
    restart,
    roll(next, heldLevel) {
      holdLevel(folder, heldLevel);
      return restart(next);
    },
    async untilWhole() {
      await fetch(new URL('/livez', node().metrics));
    },
    saveLogs: (directory) =>
      writeFileSync(join(directory, 'node.log'), started.map(({ output }) => output).join('\n')),
    stop: () => running.disposeAsync(),
  };
}
