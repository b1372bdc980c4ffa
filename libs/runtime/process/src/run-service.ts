/**
 * The startup code shared by every `main`: loads the configuration, handles --help and --version,
 * plans memory and threads, sets up logging, signal handlers and encryption keys, starts the
 * services, and then tunes V8.
 */
import {
  configHelp,
  type ServiceProgram,
  loadConfig,
  processSources,
  type Config,
  type ConfigField,
  type OtelSettings,
  unusedFlagWarnings,
  oddFolderNotice,
} from '@kvstore/config';
import type { RotatingKeyring } from '@kvstore/encryption';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import {
  type GatewayThread,
  Shutdown,
  runMain,
  OWN_LOG_VARIABLE,
  rotateOwnLog,
  shrinkAfterStart,
  type ThreadLinks,
} from '@kvstore/lifecycle';
import type { FeatureOptions } from '@kvstore/options';
import { crash } from '@kvstore/std';
import { availableCores } from '@kvstore/system';
import { compileEarly } from './compile-early.ts';
import { openKeyring } from './encryption/open-keyring.ts';
import { withStoredMember } from './files/held-member.ts';
import { chooseThreads } from './gateway-threads/thread-count.ts';
import { tuneHeaps } from './memory/heap.ts';
import { reExecForLowMemory } from './memory/re-exec.ts';
import {
  budgetMemory,
  type MemoryBudget,
  type MemoryBudgetOptions,
  type ServicePart,
} from './memory/memory-budget.ts';
import { memoryLimitBytes } from './memory/memory-limit.ts';
import { SecretMonitor } from './monitoring/secret-monitor.ts';
import { configureOutbound } from './network/configure-outbound.ts';
import { withGatewayOfNode } from './node-names.ts';
import { serviceLogger } from './service-logger.ts';
import { stopOn } from './stop-on.ts';
import { version } from './version.ts';

/**
 * The context that a service is started with. `Values` is the type of the options that features add
 * to the configuration.
 */
export interface ServiceStart<Values = unknown> {
  readonly config: Config & Values;
  /** Absent in a worker thread, which exports no spans. */
  readonly otel?: OtelSettings;
  /**
   * The sizes of buffers and caches, fitted to the available memory. Use them instead of the sizes
   * in `config`, whose defaults assume a large machine.
   */
  readonly memory: MemoryBudget;
  /** The options that were set explicitly. Absent in a worker thread. */
  readonly set?: ReadonlySet<ConfigField>;
  readonly log: KvLogger;
  readonly shutdown: Shutdown;
  /** Absent without encryption at rest, and in a gateway, which stores nothing. */
  readonly keyring?: RotatingKeyring | undefined;
  /** Present in each thread with a gateway, if the node has several gateway threads. */
  readonly thread?: GatewayThread | undefined;
  /**
   * The channels between threads: one `ThreadLinks` for each thread that the main thread starts.
   * Present only in the main thread of a node with several gateway threads.
   */
  readonly threadLinks?: readonly ThreadLinks[];
}

/**
 * `parts`: the services in this process. `start` must resolve once they are serving. If it throws,
 * the process exits.
 */
export function runService<Values>(
  features: FeatureOptions<Values>,
  program: ServiceProgram,
  parts: readonly ServicePart[],
  start: (context: ServiceStart<Values>) => Promise<void>,
): Promise<void> {
  // Output may go to a full disk or a closed pipe, which must not end the process.
  for (const output of [process.stdout, process.stderr]) output.on('error', () => undefined);
  return runMain(async () => {
    const loaded = await loadConfig(features, processSources());
    if (loaded.kind === 'help') {
      process.stdout.write(
        configHelp(features, program, commandOf(program), process.argv.slice(2)),
      );
      return;
    }
    if (loaded.kind === 'version') {
      process.stdout.write(`${version}\n`);
      return;
    }
    // A node runs all services in one process.
    const isNode = parts.includes('gateway') && parts.includes('consensus');
    const machine = {
      cores: availableCores(),
      limitBytes: loaded.config.memoryLimit ?? memoryLimitBytes(),
    };
    const { gatewayThreads, warning: threadsWarning } = chooseThreads(
      loaded.config.gatewayThreads,
      parts,
      machine,
    );
    const memory = memoryBudgetOf(loaded.config, loaded.set, { ...machine, parts, gatewayThreads });
    // Restarts the process once, with memory settings that can be chosen only at startup. In the
    // restarted process, this call returns.
    if (memory.isLowMemory) reExecForLowMemory(memory.limitBytes);
    const logFilePath = process.env[OWN_LOG_VARIABLE];
    if (logFilePath !== undefined) rotateOwnLog(logFilePath).catch(crash);
    const log = serviceLogger(loaded.config);
    // Without this handler, Node prints the line that threw, which in a bundle is the whole file.
    process.on('uncaughtException', stopOn(log));
    const config = isNode
      ? { ...loaded.config, ...(await withDefaultNames(loaded.config, loaded.set, log)) }
      : loaded.config;
    const { systemFile } = loaded;
    if (systemFile !== undefined) log.event('info', `using the configuration in ${systemFile}`);
    const folderWarning = oddFolderNotice(config.dataDir);
    if (folderWarning !== undefined) log.event('warn', folderWarning);
    for (const flagWarning of unusedFlagWarnings(config, process.argv))
      log.event('warn', flagWarning);
    if (memory.warning !== undefined) log.event('warn', memory.warning);
    if (threadsWarning !== undefined) log.event('warn', threadsWarning);
    configureOutbound(features, config, log);
    SecretMonitor.start(loaded.secretFiles, log);
    // `tuneHeaps` invalidates V8's cache of compiled code, so it normally runs after startup. A
    // process that is short of memory needs it now.
    if (memory.isLowMemory) tuneHeaps(memory);
    const shutdown = new Shutdown({ log });
    shutdown.listenForSignals();
    // A gateway handles SIGUSR2 itself.
    if (!parts.includes('gateway'))
      process.on('SIGUSR2', () => log.event('info', 'got SIGUSR2, which affects only gateways'));
    const isGatewayOnly = parts.includes('gateway') && !isNode;
    const keyring = isGatewayOnly ? undefined : await openKeyring(config, log);
    const threadsModule =
      gatewayThreads > 1 ? await import('./gateway-threads/join-threads.ts') : undefined;
    const threads = threadsModule?.prepareThreads(gatewayThreads, log);
    const { otel, set: explicitFields } = loaded;
    await start({ config, otel, set: explicitFields, memory, log, shutdown, keyring, ...threads });
    if (!memory.isLowMemory) tuneHeaps(memory);
    // Lowers V8's thresholds for optimizing a function, now that the one-time startup code has run.
    compileEarly();
    // Collect the garbage left by startup. A dedicated consensus process skips this, because the GC
    // pause would delay heartbeats.
    if (isNode || !parts.includes('consensus')) shrinkAfterStart();
  });
}

/** Fills in the names of a node and of its gateway, where they are not set. */
async function withDefaultNames(
  given: Config,
  explicitFields: ReadonlySet<ConfigField>,
  log: KvLogger,
): Promise<Config> {
  const config = explicitFields.has('nodeId') ? given : await withStoredMember(given, log);
  return explicitFields.has('gatewayName') ? config : withGatewayOfNode(config);
}

/**
 * Computes the memory budget. Only the sizes that were set explicitly are passed on, so that the
 * others are fitted to the available memory.
 */
function memoryBudgetOf(
  config: Config,
  explicitFields: ReadonlySet<ConfigField>,
  options: Omit<MemoryBudgetOptions, 'set' | 'tuning'>,
): MemoryBudget {
  const { memtableSize, numMemtables, blockCacheSize, indexCacheSize } = config;
  return budgetMemory({
    ...options,
    tuning: config.tuning,
    set: {
      ...(explicitFields.has('memtableSize') && { memtableBytes: memtableSize }),
      ...(explicitFields.has('numMemtables') && { numMemtables }),
      ...(explicitFields.has('blockCacheSize') && { blockCacheBytes: blockCacheSize }),
      ...(explicitFields.has('indexCacheSize') && { indexCacheBytes: indexCacheSize }),
      ...(explicitFields.has('numCompactors') && { compactors: config.numCompactors }),
    },
  });
}

/** Returns the command that the user typed, for the help text. The installed package passes it in `argv`. */
function commandOf(program: ServiceProgram): string {
  const [, invokedAs = ''] = process.argv;
  if (invokedAs.startsWith('kvstore ')) return invokedAs;
  return program === 'start' ? 'npm start --' : `node dist/${program}/main.js`;
}
