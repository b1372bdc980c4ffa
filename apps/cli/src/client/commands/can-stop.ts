/** `member can-stop`: reports by exit code whether the cluster stays available without a node. */
import { setTimeout as pause } from 'node:timers/promises';
import { type KvClient, millisecondsOf } from '@kvstore/client';
import { rollingUpgradeObstacle, type StopVerdict } from '@kvstore/contract';
import { CommandError } from '../../command-error.ts';
import type { ClientCommand } from '../client-command.ts';
import { ExitCode, exitCodeOf } from '../exit-codes.ts';
import { durationOf } from '../session.ts';
import { localMember } from './local-member.ts';

const RETRY_MS = 1_000;

export const canStop: ClientCommand = {
  name: 'member can-stop',
  mustFinish: true,
  usage: '[NODE]',
  operations: ['MemberCanStop'],
  details: `NODE defaults to the member on this machine. The exit code is 0 for yes and ${ExitCode.unmet} for no. Warnings do not change it.`,
  options: {
    wait: { value: 'DURATION', text: 'keep retrying for this long, until the answer is yes' },
  },
  async run({ kv, output }, given) {
    let [node] = given.words;
    const waitMs = millisecondsOf(durationOf(given.text('wait') ?? '0'));
    const verdict = await pollUntilCanStop(async () => {
      const status = await kv.call('Status', {});
      node ??= localMember(status.groups?.[0]?.members ?? []);
      // Without a level, the gateway's verdict says better what is wrong.
      const obstacle = status.feature_level === null ? undefined : rollingUpgradeObstacle(status);
      if (obstacle !== undefined) throw new CommandError(obstacle, ExitCode.unmet);
      return fetchVerdict(kv, node);
    }, performance.now() + waitMs);
    if (!verdict.can_stop) process.exitCode = ExitCode.unmet;
    if (output.isJson) return output.printJson(verdict);
    const lines = [
      verdict.can_stop ? `yes: ${node} may be stopped` : `no: do not stop ${node}`,
      ...verdict.reasons.map((reason) => `  ${reason}`),
      ...verdict.warnings.map((warning) => `warning: ${warning}`),
    ];
    await output.write(`${lines.join('\n')}\n`);
  },
};

async function pollUntilCanStop(
  ask: () => Promise<StopVerdict>,
  deadlineMs: number,
): Promise<StopVerdict> {
  while (performance.now() < deadlineMs) {
    try {
      const verdict = await ask();
      if (verdict.can_stop) return verdict;
    } catch (error) {
      // A gateway that has just restarted may not be serving yet.
      if (exitCodeOf(error) !== ExitCode.noServer) throw error;
    }
    await pause(RETRY_MS);
  }
  // The last attempt, or the only one without `--wait`. Its verdict or error is final.
  return ask();
}

async function fetchVerdict(kv: KvClient, node: string): Promise<StopVerdict> {
  const reply = await kv.call('MemberCanStop', { node });
  return { can_stop: false, reasons: [], warnings: [], ...reply };
}
