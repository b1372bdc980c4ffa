/**
 * Hands spans in batches to the export thread, which sends them to an OTLP receiver. This class
 * runs on the thread that serves requests. If the receiver is slow or down, or the export thread
 * exits, spans are lost but nothing else is affected.
 *
 * The class also logs what the export thread reports, and registers the exporter's certificates for
 * expiry monitoring.
 */
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { type EventLog, rarely } from '@kvstore/lifecycle/logs';
import type { ExportSettings, FromExport, Loss, Span, ToExport } from './span.ts';
import { tlsOfVariables } from './tls-variables.ts';

const FLUSH_MS = 100;
const STOP_MS = 3_000;
const REMEDY = 'start the receiver, or correct tracing.endpoint and tracing.protocol';
const TRACES_PATH = '/v1/traces';

export class SpanExport {
  /** Spans that did not reach the receiver. */
  lostSpans = 0;
  readonly #thread: Worker;
  #spans: Span[] = [];
  #hasEnded = false;

  /** `sdkVariables` are the only `OTEL_*` variables that the SDK sees. */
  constructor(
    settings: ExportSettings,
    sdkVariables: Readonly<Record<string, string>>,
    log: EventLog,
  ) {
    const program = new URL('../../../../dist/tracing/export-thread.js', import.meta.url);
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('OTEL_'));
    const env = { ...Object.fromEntries(inherited), ...sdkVariables };
    this.#thread = new Worker(program, { workerData: settings, env });
    monitorCertificates(sdkVariables, log);
    let lastLoss: Loss | undefined;
    // Drop the query string, because it may contain an API key for the receiver.
    const [receiver = ''] = settings.endpoint.split('?');
    // `rarely` runs its callback at most once every ten minutes. The message handler below sets
    // `lastLoss` or `lastWarning` before it calls the matching logger.
    const logLoss = rarely(() => {
      log.event('warn', `spans do not reach ${receiver}`, {
        cause: lastLoss?.cause,
        consequence: 'traces are incomplete; requests are served normally',
        remedy: lastLoss?.isNotFound === true ? pathHint(receiver) : REMEDY,
      });
    });
    let lastWarning = '';
    const logWarning = rarely(() =>
      log.event('warn', 'the OpenTelemetry SDK reports a problem', { cause: lastWarning }),
    );
    this.#thread.on('message', (message: FromExport) => {
      if (message.kind === 'event') return log.event(...message.event);
      if (message.kind === 'warning') {
        lastWarning = message.text;
        logWarning();
        return;
      }
      this.lostSpans += message.lost;
      lastLoss = message;
      logLoss();
    });
    this.#thread.on('error', (err) => log.event('error', 'traces are no longer exported', { err }));
    this.#thread.on('exit', () => (this.#hasEnded = true));
  }

  readonly add = (span: Span): void => {
    if (this.#hasEnded) {
      this.lostSpans += 1;
      return;
    }
    this.#spans.push(span);
    if (this.#spans.length === 1) setTimeout(() => this.#flush(), FLUSH_MS);
  };

  /** Flushes the remaining spans, waiting at most a few seconds. */
  async stop(): Promise<void> {
    if (this.#hasEnded) return;
    this.#flush();
    const ended = once(this.#thread, 'exit').catch(() => undefined);
    this.#post({ kind: 'stop' });
    await Promise.race([ended, pause(STOP_MS, undefined, { ref: false })]);
    await this.#thread.terminate();
  }

  #flush(): void {
    this.#post({ kind: 'spans', spans: this.#spans });
    this.#spans = [];
  }

  #post(message: ToExport): void {
    this.#thread.postMessage(message, []);
  }
}

/**
 * Advice for when the receiver answers 404. Many receivers document a base URL, to which other
 * programs append `/v1/traces`. This exporter does not append it to an endpoint that already has a
 * path.
 */
function pathHint(receiver: string): string {
  const base = receiver.replace(/\/$/, '');
  if (base.endsWith(TRACES_PATH) || new URL(base).pathname === '/') {
    return `the receiver answers 404 for ${TRACES_PATH}: correct the port or the path in tracing.endpoint`;
  }
  return `the receiver answers 404, and a path in tracing.endpoint is used as given: try ${base}${TRACES_PATH}`;
}

/**
 * Loads the exporter's TLS files in this thread too, which registers them for expiry monitoring.
 * The export thread cannot monitor them, because it has no metrics.
 */
function monitorCertificates(variables: NodeJS.ProcessEnv, log: EventLog): void {
  try {
    tlsOfVariables(variables, log);
  } catch {
    // Ignored here: the export thread fails on the same file, and that failure is logged.
  }
}
