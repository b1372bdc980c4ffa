/**
 * Runs the first conformance case of each operation through `kvstore call`, so that a script gets the same answers as
 * the other protocols. The command passes a request to the client, for which `conformance.test.ts` runs all cases.
 */
import 'reflect-metadata';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { ErrorCode } from '@kvstore/contract';
import { gatewayForAllTests } from '../../apps/gateway/test-support/gateway-harness.ts';
import type { Fields, OperationCases } from '../../apps/gateway/test/conformance/case.ts';
import { coveredOperations } from '../../apps/gateway/test/conformance/covered.ts';
import {
  type Driver,
  type Result,
  withoutDefaults,
} from '../../apps/gateway/test/conformance/drivers.ts';
import { play } from '../../apps/gateway/test/conformance/play.ts';
import { CLI_MAIN } from '../support/command-line.ts';

const gateway = gatewayForAllTests();
beforeEach(() => gateway.client.clear());

class CommandDriver implements Driver {
  async ask({ method }: OperationCases, request: Fields): Promise<Result> {
    const { address } = gateway;
    // The request goes through stdin, because it can be too large for a command line, or contain
    // bytes that one cannot.
    const words = ['call', method, '-', '--endpoints', address, '-o', 'json'];
    const program = spawn(process.execPath, [CLI_MAIN, ...words]);
    let out = '';
    let notices = '';
    program.stdout.on('data', (chunk: Buffer) => (out += chunk.toString('latin1')));
    program.stderr.on('data', (chunk: Buffer) => (notices += chunk.toString('latin1')));
    program.stdin.end(JSON.stringify(request));
    const [exitCode] = (await once(program, 'close')) as [number | null];
    const text = Buffer.from(exitCode === 0 ? out : notices, 'latin1').toString();
    if (exitCode === 0) return { reply: withoutDefaults(JSON.parse(text)) as Fields };
    const { code, detail, reason } = JSON.parse(text) as Extract<Result, { code: ErrorCode }>;
    return { code, detail, reason };
  }

  close(): void {
    // Nothing to close, because each request's process has already exited.
  }
}

const cases = coveredOperations.map((operation) => {
  const [name, steps] = Object.entries(operation.cases)[0]!;
  return { operation, name, steps };
});

test.each(cases.map((each) => [each.operation.method, each.name, each] as const))(
  '%s: %s',
  async (_method, _name, { operation, steps }) => {
    const results = await play(new CommandDriver(), gateway, operation, steps);
    expect(results.length).toBeGreaterThan(0);
  },
);
