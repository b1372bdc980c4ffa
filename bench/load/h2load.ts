/**
 * gRPC unary load by h2load: 32 streams on each connection. It sends one body repeatedly, so
 * the load is on one key, and it does not read the status in the trailers: `hiddenFailures` does that
 * from the server's side. Latencies come from a log that costs a system call per request: ask for them
 * in a run of their own.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { percentiles } from '../measure/statistics.ts';
import { type Dialect, keyName, KEYS, type Operation } from '../systems/dialect.ts';
import { headerOptions } from '../systems/security.ts';
import type { Teardown } from '../teardown.ts';
import type { ToolResult } from './load.ts';
import { runTool } from './tool.ts';

const STREAMS = 32;
export const HOT_KEY = keyName(KEYS / 2);

/** Writes the framed message of one workload to a file, and returns its path. */
export function grpcBody(
  directory: string,
  name: string,
  dialect: Dialect,
  operation: Operation,
): string {
  const path = join(directory, `${name}-${operation}.grpc`);
  writeFileSync(path, framed(dialect.grpc(operation).encode(HOT_KEY)));
  return path;
}

/** Prepends the gRPC frame header: the compression flag (off) and the length. */
function framed(message: Buffer): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

export interface H2loadRun {
  readonly body: string;
  /** The full URL of the gRPC method. */
  readonly url: string;
  readonly connections: number;
  readonly seconds: number;
  /** Enables h2load's request log, which adds percentiles to the result but costs some throughput. */
  readonly withLatencies: boolean;
  readonly shown?: Readonly<Record<string, string>> | undefined;
}

export async function runH2load(run: H2loadRun, teardown: Teardown): Promise<ToolResult> {
  const { body, url, connections, seconds, withLatencies, shown } = run;
  const log = `${body}.log`;
  const args = [
    '-t1',
    `-c${connections}`,
    `-m${STREAMS}`,
    `-D${seconds}`,
    '-d',
    body,
    '-H',
    'content-type: application/grpc',
    '-H',
    'te: trailers',
    ...headerOptions(shown),
    ...(withLatencies ? [`--log-file=${log}`] : []),
    url,
  ];
  const result = parseH2load(await runTool('h2load', args, teardown));
  if (!withLatencies) return result;
  const latencies = parseLatencies(readFileSync(log, 'latin1'));
  rmSync(log);
  return { ...result, latencyMs: percentiles(latencies) };
}

export function parseH2load(output: string): ToolResult {
  const number = (pattern: RegExp): number => {
    const found = pattern.exec(output)?.[1];
    if (found === undefined) throw new Error(`h2load gave no result: ${output}`);
    return Number(found);
  };
  const succeeded = number(/(\d+) 2xx/);
  return {
    succeeded,
    errors: number(/(\d+) failed/) + number(/(\d+) 3xx/),
    perSecond: number(/finished in [^,]+, ([\d.]+) req\/s/),
    latencyMs: undefined,
    receivedBytes: number(/\((\d+)\) data/),
  };
}

/**
 * Returns the latencies of successful requests, in ms. Each log line has the start in µs, the
 * status, and the duration in µs.
 */
export function parseLatencies(log: string): readonly number[] {
  return log.split('\n').flatMap((line) => {
    const [, status, micros] = line.split('\t');
    return status === '200' ? [Number(micros) / 1000] : [];
  });
}
