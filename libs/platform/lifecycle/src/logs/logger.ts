/**
 * Logging with pino: JSON lines, or short readable lines on a terminal. Logs go to standard error,
 * so that standard output carries only a command's own output.
 *
 * No line is written per request, unless the request log is on. Nest's own start-up lines (routes, modules) are `debug`.
 */
import { isatty } from 'node:tty';
import { pino, type DestinationStream, type Level, type Logger as Pino } from 'pino';
import type { KnownFields, LogField } from './log-fields.ts';
import { withLogLock } from './log-rotation.ts';

export type LogLevel = Level;
export type LogFields = Readonly<Partial<Record<LogField, unknown>>>;

/** The logging interface that the rest of the code uses. `KvLogger` implements it. */
export interface EventLog {
  event<Given extends LogFields>(
    level: LogLevel,
    message: string,
    fields?: KnownFields<Given>,
  ): void;
}

/**
 * Nest passes a "context", the name of the component that logs, as the last argument of each call.
 * The contexts below write its start-up lines.
 */
const FRAMEWORK_CONTEXTS: ReadonlySet<string> = new Set([
  'InstanceLoader',
  'NestApplication',
  'NestFactory',
  'NestMicroservice',
  'RouterExplorer',
  'RoutesResolver',
]);

/** The contexts in which Nest logs a start-up error that it also rethrows. */
const STARTUP_ERROR_CONTEXTS: ReadonlySet<string> = new Set([
  'ExceptionHandler',
  'NestApplication',
]);

/**
 * Has two kinds of callers. Our code calls `event`. Nest calls the methods of its `LoggerService`,
 * from `log` to `fatal`.
 */
export class KvLogger implements EventLog {
  /**
   * Returns true for an event that another thread has already logged, which is then dropped. Set
   * only if several threads log the same events.
   */
  isDuplicate: ((message: string, fields: LogFields) => boolean) | undefined;
  readonly #pino: Pino;
  #isQuiet = false;

  constructor(level: LogLevel, destination: DestinationStream = standardError()) {
    this.#pino = pino(
      {
        level,
        base: null,
        timestamp: pino.stdTimeFunctions.isoTime,
        formatters: { level: levelName },
      },
      destination,
    );
  }

  event<Given extends LogFields>(
    level: LogLevel,
    message: string,
    fields?: KnownFields<Given>,
  ): void {
    if (this.isDuplicate?.(message, fields ?? {}) === true) return;
    if (this.#admit(level)) this.#pino[level](fields ?? {}, message);
  }

  /**
   * Drops lines of level `info` and below for this long. A warning ends the quiet period early, so
   * that a later `info` line, which says that the problem is over, is not dropped.
   */
  quietFor(durationMs: number): void {
    this.#isQuiet = true;
    setTimeout(() => (this.#isQuiet = false), durationMs).unref();
  }

  log(message: unknown, ...rest: unknown[]): void {
    const context = rest.at(-1);
    const isFromFramework = typeof context === 'string' && FRAMEWORK_CONTEXTS.has(context);
    this.#write(isFromFramework ? 'debug' : 'info', message, rest);
  }

  /** Nest's startup errors are logged at `debug`, because they are also rethrown and reported by `main`. */
  error(message: unknown, ...rest: unknown[]): void {
    const isRethrown = STARTUP_ERROR_CONTEXTS.has(String(rest.at(-1)));
    this.#write(isRethrown ? 'debug' : 'error', message, rest);
  }

  warn(message: unknown, ...rest: unknown[]): void {
    this.#write('warn', message, rest);
  }

  debug(message: unknown, ...rest: unknown[]): void {
    this.#write('debug', message, rest);
  }

  verbose(message: unknown, ...rest: unknown[]): void {
    this.#write('trace', message, rest);
  }

  fatal(message: unknown, ...rest: unknown[]): void {
    this.#write('fatal', message, rest);
  }

  /** Returns whether a line of this level is logged now. A warning or error also ends the quiet period. */
  #admit(level: LogLevel): boolean {
    if (level === 'warn' || level === 'error' || level === 'fatal') this.#isQuiet = false;
    return !this.#isQuiet;
  }

  /**
   * By Nest's convention, the last string argument is the context, and a string before it is a
   * stack trace.
   */
  #write(level: LogLevel, message: unknown, rest: readonly unknown[]): void {
    if (!this.#admit(level)) return;
    const texts = rest.filter((value) => typeof value === 'string');
    const context = texts.at(-1);
    const stack = texts.length > 1 ? texts.at(0) : undefined;
    const fields = { ...(context && { context }), ...(stack && { stack }) };
    if (message instanceof Error) this.#pino[level]({ ...fields, err: message }, message.message);
    else this.#pino[level](fields, typeof message === 'string' ? message : JSON.stringify(message));
  }
}

function levelName(level: string): object {
  return { level };
}

/**
 * The buffer limit for lines that cannot be written, e.g. on a full disk. They are written once
 * there is room.
 */
const HELD_BYTES_MAX = 1 << 20;

function standardError(): DestinationStream {
  const output = pino.destination({ fd: 2, sync: true, maxLength: HELD_BYTES_MAX });
  // Without a listener, a write error would crash the process just when it has something to report.
  output.on('error', () => undefined);
  // Test the descriptor itself, because in a worker thread `process.stderr` never reports a
  // terminal.
  if (isatty(2)) return { write: (line) => output.write(readableLine(line)) };
  return { write: withLogLock((line) => output.write(line)) };
}

interface Line {
  readonly level: string;
  readonly time: string;
  readonly msg?: string;
  readonly err?: { readonly stack?: string };
}

/** Formats a JSON log line as `12:30:01.250 info  message field=value`, with an error's stack below. */
export function readableLine(json: string): string {
  const { level, time, msg, err, ...fields } = JSON.parse(json) as Line;
  const shown = Object.entries(fields).map(
    ([name, value]) => ` ${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`,
  );
  const stack = err?.stack === undefined ? '' : `\n${err.stack}`;
  return `${time.slice(11, 23)} ${level.padEnd(5)} ${msg ?? ''}${shown.join('')}${stack}\n`;
}
