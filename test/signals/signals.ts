/** The signals that lines name. One definition gives both the words of the manual and the check. */
import { get as httpGet, type IncomingMessage } from 'node:http';
import { get as httpsGet } from 'node:https';
import { json } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import { listedProblem, type Problem, type ProblemCode } from '@kvstore/contract';
import { conditionHolds } from '../alerts/evaluation.ts';
import { Recorder } from '../alerts/recording.ts';
import type { Observers, Target } from '../faults/fault.ts';
import { runInstalled } from '../support/installed-package.ts';
import type { Signal } from './line.ts';

const ANSWER_MS_MAX = 8_000;

/** Red if the output of `kvstore WORDS` has this text. */
export function commandPrints(words: string, text: string): Signal {
  return {
    title: `\`kvstore ${words}\` prints \`${text}\``,
    async read(target) {
      const { code, output } = await kvstore(target, ...words.split(' '));
      const isRed = patternOf(text).test(output);
      if (!isRed && code !== 0) throw new Error(`exit code ${String(code)}: ${output}`);
      return { isRed, seen: output };
    },
  };
}

/** Red if `/readyz?verbose` reports this check with this text, at the observers that are gateways or else at `gatewayOf`. */
export function check(name: string, at: Observers = () => [], text = ''): Signal {
  return {
    title: `\`/readyz?verbose\` reports \`${name}\``,
    async read(target) {
      const names = await at(target);
      const own = target.cluster.file.gateways.filter((each) =>
        names.includes(each.node ?? each.name),
      );
      const urls = own.length > 0 ? own.map(({ http }) => http) : [gatewayOf(target)];
      const pages = await Promise.all(urls.map(checksAt));
      const seen = JSON.stringify(pages);
      const failing = pages.map((page) => page[name] ?? 'ok').filter((each) => each !== 'ok');
      if (failing.length > 0 && !patternOf(text).test(failing.join('\n'))) throw new Error(seen);
      return { isRed: failing.length > 0, seen };
    },
  };
}

/** A 503 has the checks as fields of its problem document. */
async function checksAt(gateway: string): Promise<Readonly<Record<string, string>>> {
  const page = await getJson<{ checks?: object }>(`${gateway}/readyz?verbose`);
  return (page.checks ?? page) as Record<string, string>;
}

/**
 * Returns the lines of the status's problems, and rejects unless `kvstore status` prints the same.
 * The console's own suite shows that it prints the list, too.
 */
export async function printedProblems(
  target: Target,
  command: ReturnType<typeof kvstore>,
): Promise<readonly string[]> {
  const [listed, { code, output }] = await Promise.all([listedProblems(target), command]);
  const printed = output.split('\n').filter((line) => /^(critical|warning) \[/.test(line));
  if (code === 0 && isDeepStrictEqual(listed.map(withoutFigures), printed.map(withoutFigures)))
    return listed;
  throw new Error(`${output}\nthe list:\n${listed.join('\n')}`);
}

export function problem(code: ProblemCode, text = ''): Signal {
  return {
    title: `the problem \`${code}\`${text && `: \`${text}\``}`,
    async read(target) {
      const seen = (await printedProblems(target, kvstore(target, 'status'))).join('\n');
      return { isRed: patternOf(`[${code}] …${text}`).test(seen), seen };
    },
  };
}

/** Like `problem`, for a fault with which the command cannot connect. */
export function consoleNotice(text: string): Signal {
  return {
    title: 'a notice in the console',
    async read(target) {
      const seen = (await listedProblems(target)).join('\n');
      return { isRed: patternOf(text).test(seen), seen };
    },
  };
}

async function listedProblems(target: Target): Promise<readonly string[]> {
  const url = `${gatewayOf(target)}/api/v1/admin/status`;
  const { problems } = await getJson<{ problems: readonly Problem[] }>(url);
  return problems.map(listedProblem);
}

/** Sizes and times change between two requests. The number in a name such as `node-2` stays. */
function withoutFigures(line: string): string {
  return line.replaceAll(/(?<![a-z]-)\b\d[\d.]*/g, 'N');
}

/** The gateway's certificate is not verified, because it may be the fault. */
async function getJson<Answer>(url: string): Promise<Answer> {
  const options = { rejectUnauthorized: false, signal: AbortSignal.timeout(ANSWER_MS_MAX) };
  const get = url.startsWith('https:') ? httpsGet : httpGet;
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    get(url, options, resolve).on('error', reject);
  });
  return (await json(answer)) as Answer;
}

/** Red from the line `red` in the log of an observer until the line `green`. */
export function logLine(at: Observers, { red, green }: Record<'red' | 'green', string>): Signal {
  return {
    title: `the log says \`${red}\``,
    async read(target) {
      const logs = (await at(target)).map((name) => target.cluster.log(name).split('\n'));
      const last = (lines: string[], text: string): number =>
        lines.findLastIndex((line) => patternOf(text).test(line));
      return {
        isRed: logs.some((lines) => last(lines, red) > last(lines, green)),
        seen: logs.flatMap((lines) => lines.slice(-8)).join('\n'),
      };
    },
  };
}

/** Red if the condition of the alert `KVStoreNAME` holds for one scrape. Rules over a range of time need a recording instead. */
export function alert(name: string): Signal {
  return {
    title: `[KVStore${name}](runbook.md#kvstore${name.toLowerCase()})`,
    async read({ cluster }) {
      const recorder = new Recorder(cluster);
      await recorder.scrape(2_000);
      const { holds, series } = await conditionHolds(`KVStore${name}`, recorder.recording);
      return { isRed: holds, seen: JSON.stringify(series) };
    },
  };
}

/** Runs the installed command against the cluster. */
export function kvstore(
  target: Target,
  ...words: readonly string[]
): Promise<{ readonly code: unknown; readonly output: string }> {
  const variables = { KVSTORE_ENDPOINTS: gatewayOf(target), ...target.site.clientVariables };
  return runInstalled(words, variables);
}

/** The URL of a gateway, if possible of one that is not a victim. */
export function gatewayOf({ cluster, victims }: Target): string {
  const spared = cluster.file.gateways.find(({ name, node }) => !victims.includes(node ?? name));
  return spared?.http ?? (cluster.http[0] as string);
}

/** Sends a GET to the metrics port of a process, which needs neither TLS nor credentials. */
export function ask({ cluster }: Target, process: string, path: string): Promise<Response> {
  const url = new URL(path, cluster.member(process).metrics as string);
  return fetch(url, { signal: AbortSignal.timeout(ANSWER_MS_MAX) });
}

/** In the text of a signal, … stands for anything within a line. */
function patternOf(text: string): RegExp {
  return new RegExp(text.replaceAll(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`).replaceAll('…', '.*'));
}
