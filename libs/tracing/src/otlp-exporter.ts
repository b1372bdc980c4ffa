/**
 * The exporters of the SDK on the connections of `libs/outbound`, with its trust, reloaded files and address checks.
 * Encoding, compression, time limits and retries stay with the SDK, because OTLP specifies them.
 */
import { readFileSync } from 'node:fs';
import { credentials } from '@grpc/grpc-js';
import { ExportResultCode } from '@opentelemetry/core';
import { OTLPTraceExporter as GrpcExporter } from '@opentelemetry/exporter-trace-otlp-grpc';
import { OTLPTraceExporter as JsonExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { OTLPTraceExporter as ProtobufExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import type { SpanExporter } from '@opentelemetry/sdk-trace';
import {
  HttpClient,
  judgeHost,
  type ReadTls,
  type ReloadLog,
  reloading,
  type TlsFiles,
  tlsOptions,
} from '@kvstore/outbound';
import { crash, withoutBrackets } from '@kvstore/std';
import type { ExportSettings } from './span.ts';

/** An address without a path is that of a receiver of all signals. */
export function otlpExporter({ endpoint, protocol }: ExportSettings, log: ReloadLog): SpanExporter {
  const url = new URL(endpoint);
  const host = withoutBrackets(url.hostname);
  const tls = reloading(filesOfVariables, 'tracing', log);
  if (protocol === 'grpc') {
    const isPlain = url.protocol === 'http:';
    return judged(host, isPlain ? new GrpcExporter({ url: endpoint }) : secureGrpc(endpoint, tls));
  }
  if (url.pathname === '/') url.pathname = '/v1/traces';
  const client = new HttpClient({ tls, allow: 'plain', keepAlive: true });
  const Exporter = protocol === 'http/json' ? JsonExporter : ProtobufExporter;
  return judged(
    host,
    new Exporter({ url: url.href, httpAgentOptions: (scheme) => client.agentOf(scheme) }),
  );
}

/** Exports nothing until the host has passed the address check. */
function judged(host: string, exporter: SpanExporter): SpanExporter {
  let judging: Promise<void> | undefined;
  const send = async (...[spans, done]: Parameters<SpanExporter['export']>): Promise<void> => {
    try {
      await (judging ??= judgeHost(host));
      exporter.export(spans, done);
    } catch (error) {
      judging = undefined;
      done({ code: ExportResultCode.FAILED, error: error as Error });
    }
  };
  return {
    export: (spans, done) => void send(spans, done).catch(crash),
    shutdown: () => exporter.shutdown(),
  };
}

/** A channel of grpc-js keeps its credentials, so changed files need a new exporter. */
function secureGrpc(url: string, tls: ReadTls): SpanExporter {
  let current: { readonly files: TlsFiles; readonly exporter: SpanExporter } | undefined;
  return {
    export(spans, done) {
      const files = tls();
      if (current?.files !== files) {
        current?.exporter.shutdown().catch(() => undefined);
        const { ca, key, cert } = tlsOptions(files);
        const [root, ownKey, chain] = [ca, key, cert].map((pem) => (pem ? Buffer.from(pem) : null));
        const exporter = new GrpcExporter({
          url,
          credentials: credentials.createSsl(root, ownKey, chain),
        });
        current = { files, exporter };
      }
      current.exporter.export(spans, done);
    },
    shutdown: async () => current?.exporter.shutdown(),
  };
}

function filesOfVariables(): TlsFiles {
  const [ca, cert, key] = ['CERTIFICATE', 'CLIENT_CERTIFICATE', 'CLIENT_KEY'].map((name) => {
    const path =
      process.env[`OTEL_EXPORTER_OTLP_TRACES_${name}`] ?? process.env[`OTEL_EXPORTER_OTLP_${name}`];
    return path === undefined ? undefined : readFileSync(path);
  });
  return { ca, cert, key };
}
