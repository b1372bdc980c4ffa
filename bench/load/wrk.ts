/**
 * REST load by wrk with one thread. The requests, one per key, are written out before the start and
 * picked at random, so that the generator spends as little as possible of the cores that it shares.
 * Only their values are filled in for each request.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  type Dialect,
  keyName,
  KEYS,
  type Operation,
  type RestRequest,
  VALUE_SLOT,
} from '../systems/dialect.ts';
import { headerOptions } from '../systems/security.ts';
import type { Teardown } from '../teardown.ts';
import type { ToolResult } from './load.ts';
import { runTool } from './tool.ts';

/** Writes the script that sends the operations in turn, and returns its path. */
export function wrkScript(
  directory: string,
  name: string,
  dialect: Dialect,
  operations: readonly Operation[],
): string {
  const distinct = [...new Set(operations)];
  const kinds = distinct.map((operation) =>
    Array.from({ length: KEYS }, (_, at) => dialect.rest(operation, keyName(at))),
  );
  const turns = operations.map((operation) => distinct.indexOf(operation));
  return wrkScriptOf(join(directory, `${name}-${distinct.join('-')}`), kinds, turns);
}

/**
 * Writes a script that sends any request of one kind at each turn, and returns its path. `turns` are
 * positions in `kinds`.
 */
export function wrkScriptOf(
  stem: string,
  kinds: readonly (readonly RestRequest[])[],
  turns: readonly number[] = [0],
): string {
  const readers = kinds.map((requests, at) => writeKind(`${stem}-${at}`, requests));
  writeFileSync(
    `${stem}.lua`,
    lua(
      readers,
      turns.map((at) => at + 1),
    ),
  );
  return `${stem}.lua`;
}

/** Writes the files of one operation, and returns the Lua expression that reads them. */
function writeKind(stem: string, requests: readonly RestRequest[]): string {
  const { method, contentType, body, fillings = [] } = requests[0] as RestRequest;
  const used = body.includes(VALUE_SLOT) ? fillings : [];
  writeFileSync(`${stem}.requests`, requests.map((one) => `${one.path}\t${one.body}\n`).join(''));
  writeFileSync(`${stem}.values`, Buffer.concat(used.flatMap((one) => [lengthLine(one), one])));
  const type = contentType === undefined ? 'nil' : JSON.stringify(contentType);
  return `kind(${JSON.stringify(stem)}, "${method}", ${type})`;
}

function lengthLine({ length }: Buffer): Buffer {
  return Buffer.from(`${length}\n`);
}

export interface WrkRun {
  readonly script: string;
  readonly url: string;
  readonly connections: number;
  readonly seconds: number;
  readonly shown?: Readonly<Record<string, string>> | undefined;
}

export async function runWrk(run: WrkRun, teardown: Teardown): Promise<ToolResult> {
  const { script, url, connections, seconds, shown } = run;
  const fields = headerOptions(shown);
  const args = [
    '-t1',
    `-c${connections}`,
    `-d${seconds}s`,
    ...fields,
    '-s',
    script,
    '--timeout',
    TIMEOUT,
    url,
  ];
  return parseWrk(await runTool('wrk', args, teardown));
}

/** wrk counts a slower answer as an error, and leaves it out of the percentiles. */
const TIMEOUT = '30s';
const RESULT = 'result: ';

/** The end of every script. `done` sees what wrk prints, and the percentiles that it does not print. */
export const WRK_REPORT = `function done(summary, latency)
  local errors = summary.errors
  io.write(string.format(
    '${RESULT}{"requests":%d,"bytes":%d,"micros":%d,"errors":%d,"status":%d,"p50":%d,"p95":%d,"p99":%d}\\n',
    summary.requests, summary.bytes, summary.duration,
    errors.connect + errors.read + errors.write + errors.timeout, errors.status,
    latency:percentile(50), latency:percentile(95), latency:percentile(99)))
end
`;

function lua(kinds: readonly string[], turns: readonly number[]): string {
  return `
-- Returns a function that makes a request for any key.
local function kind(stem, method, contentType)
  local values, file = {}, io.open(stem .. ".values", "rb")
  for length in file:lines() do values[#values + 1] = file:read(tonumber(length)) end
  local headers = { ["Content-Type"] = contentType }
  for name, value in pairs(wrk.headers) do headers[name] = value end
  local requests = {}
  for line in io.lines(stem .. ".requests") do
    local path, body = line:match("([^\\t]*)\\t(.*)")
    local request = { head = wrk.format(method, path, headers):sub(1, -3) }
    for text in (body .. "${VALUE_SLOT}"):gmatch("(.-)${VALUE_SLOT}") do request[#request + 1] = text end
    if body == "" then request = request.head .. "\\r\\n" end
    requests[#requests + 1] = request
  end
  return function()
    local request = requests[math.random(#requests)]
    if type(request) == "string" then return request end
    local parts, length = { request.head, "", request[1] }, #request[1]
    for at = 2, #request do
      local value = values[math.random(#values)]
      parts[#parts + 1] = value
      parts[#parts + 1] = request[at]
      length = length + #value + #request[at]
    end
    parts[2] = "Content-Length: " .. length .. "\\r\\n\\r\\n"
    return table.concat(parts)
  end
end
local kinds, turns, turn = {}, { ${turns.join(', ')} }, 0
function init(args)
  -- Otherwise each run would ask for the same keys, which the run before has brought into the cache.
  math.randomseed(os.time())
  kinds = { ${kinds.join(', ')} }
end
function request()
  turn = turn % #turns + 1
  return kinds[turns[turn]]()
end
${WRK_REPORT}`;
}

interface Summary {
  readonly requests: number;
  readonly bytes: number;
  readonly micros: number;
  /** Connection errors, which have no response. */
  readonly errors: number;
  /** Answers of 400 and above, which count as requests too. */
  readonly status: number;
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
}

export function parseWrk(output: string): ToolResult {
  const line = output.split('\n').find((each) => each.startsWith(RESULT));
  if (line === undefined) throw new Error(`wrk gave no result: ${output}`);
  const summary = JSON.parse(line.slice(RESULT.length)) as Summary;
  const succeeded = summary.requests - summary.status;
  return {
    succeeded,
    errors: summary.errors + summary.status,
    perSecond: (succeeded / summary.micros) * 1e6,
    latencyMs: { p50: summary.p50 / 1000, p95: summary.p95 / 1000, p99: summary.p99 / 1000 },
    receivedBytes: summary.bytes,
  };
}
