/**
 * Decides which requests are traced, by W3C Trace Context, and carries a trace through the calls
 * of its request. A caller continues its own trace with the header `traceparent`:
 *
 *   00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01
 *   version, trace id, id of the parent span, flags
 *
 * Invariants
 *   1. A request that is not traced allocates nothing here.
 *   2. At most `TRACES_PER_SECOND_MAX` requests are traced in a second, whatever callers ask for.
 *   3. A `traceparent` that is not valid is ignored. It never fails a request.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { randomBytes } from 'node:crypto';
import type { Span } from './span.ts';

const TRACES_PER_SECOND_MAX = 1_000;
/**
 * Matches `version-traceid-parentid-flags`, whose parts have 2, 32, 16 and 2 hex digits. Version ff
 * and all-zero ids are invalid. Version 00 ends with the flags, 53 characters on. Later versions
 * may have more fields.
 */
const TRACEPARENT =
  /^(?:00(?=.{53}$)|(?!00|ff)[\da-f]{2})-(?!0{32})[\da-f]{32}-(?!0{16})[\da-f]{16}-[\da-f]{2}(?:-|$)/;
/** The final hex digits for which the lowest bit of the flags, `sampled`, is set. */
const SAMPLED_DIGITS = '13579bdf';
// Offsets in a `traceparent`.
const TRACE_ID_START = 3;
const TRACE_ID_END = 35;
const PARENT_ID_START = 36;
const PARENT_ID_END = 52;
const LAST_FLAGS_DIGIT_AT = 54;
const TRACESTATE_LENGTH_MAX = 512;

export interface TraceFields {
  field(name: 'traceparent' | 'tracestate'): string | undefined;
}

interface SpanInput extends Pick<Span, 'name' | 'attributes' | 'error'> {
  /** A `performance.now()` timestamp. */
  readonly startMs: number;
  readonly endMs: number;
}

/** The trace of one request. */
export class Trace {
  readonly traceId: string;
  /** The id of the span that covers the whole request. */
  readonly spanId = randomId(8);
  readonly #parentId: string | undefined;
  readonly #tracestateHeader: string | undefined;
  readonly #emit: (span: Span) => void;
  /**
   * The Unix time at which `performance.now()` was 0. Computed for each trace, because the
   * monotonic clock stands still while a machine sleeps.
   */
  readonly #originMs = originMs();
  #isOver = false;

  /** Without `traceparentHeader`, a new trace begins. */
  constructor(
    traceparentHeader: string | undefined,
    tracestateHeader: string | undefined,
    emit: (span: Span) => void,
  ) {
    this.traceId = traceparentHeader?.slice(TRACE_ID_START, TRACE_ID_END) ?? randomId(16);
    this.#parentId = traceparentHeader?.slice(PARENT_ID_START, PARENT_ID_END);
    this.#tracestateHeader = tracestateHeader;
    this.#emit = emit;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** The value of `traceresponse`. */
  get responseHeader(): string {
    return `00-${this.traceId}-${this.spanId}-01`;
  }

  /**
   * Adds a child span to the request, or to the span `parentId`, and returns its id. May be called
   * after the request has ended.
   */
  addSpan(span: SpanInput, parentId = this.spanId): string {
    const spanId = randomId(8);
    this.#emitSpan(span, { kind: 'internal', spanId, parentId });
    return spanId;
  }

  end(span: SpanInput): void {
    this.#isOver = true;
    this.#emitSpan(span, { kind: 'server', spanId: this.spanId, parentId: this.#parentId });
  }

  #emitSpan(span: SpanInput, identity: Pick<Span, 'kind' | 'spanId' | 'parentId'>): void {
    const [startMs, endMs] = [this.#originMs + span.startMs, this.#originMs + span.endMs];
    this.#emit({
      ...span,
      ...identity,
      traceId: this.traceId,
      state: this.#tracestateHeader,
      startMs,
      endMs,
    });
  }
}

export class Tracer {
  /** The number of requests that were traced. */
  tracedRequests = 0;
  readonly #sampleRate: number;
  readonly #isParentBased: boolean;
  readonly #emit: (span: Span) => void;
  readonly #context = new AsyncLocalStorage<Trace | undefined>();
  readonly #perSecondMax: number;
  #currentSecond = 0;
  #countThisSecond = 0;

  /**
   * `sampleRate`: the fraction of requests that is traced. With `isParentBased`, the `sampled` flag
   * in a caller's `traceparent` decides instead. Without that option, the rate is applied to the
   * trace id in the `traceparent`, so that all gateways decide alike. The limit on traces per
   * second is split among the gateway's `threads`.
   */
  constructor(
    sampleRate: number,
    emit: (span: Span) => void,
    { isParentBased = true, threads = 1 } = {},
  ) {
    this.#perSecondMax = TRACES_PER_SECOND_MAX / threads;
    this.#isParentBased = isParentBased;
    this.#sampleRate = sampleRate;
    this.#emit = emit;
  }

  /** The trace of the request that is being served. Work that outlives its request has none. */
  get current(): Trace | undefined {
    const trace = this.#context.getStore();
    return trace?.isOver === false ? trace : undefined;
  }

  /** Returns undefined if the request is not traced. */
  begin(request: TraceFields): Trace | undefined {
    const rawHeader = request.field('traceparent');
    const traceparentHeader =
      rawHeader !== undefined && TRACEPARENT.test(rawHeader) ? rawHeader : undefined;
    if (!this.#isSampled(traceparentHeader) || !this.#tryCountAgainstRateLimit()) return undefined;
    this.tracedRequests += 1;
    const tracestateHeader = traceparentHeader && request.field('tracestate');
    const isStateTooLong = (tracestateHeader?.length ?? 0) > TRACESTATE_LENGTH_MAX;
    return new Trace(traceparentHeader, isStateTooLong ? undefined : tracestateHeader, this.#emit);
  }

  /**
   * Runs `work` with `trace` as the current trace. Must be used for untraced requests too: a
   * request may start while the previous one on its connection is being answered, and would inherit
   * its trace.
   */
  runWithTrace<Result>(trace: Trace | undefined, work: () => Result): Result {
    return trace === this.#context.getStore() ? work() : this.#context.run(trace, work);
  }

  #isSampled(traceparentHeader: string | undefined): boolean {
    if (traceparentHeader === undefined) return Math.random() < this.#sampleRate;
    if (this.#isParentBased)
      return SAMPLED_DIGITS.includes(traceparentHeader.charAt(LAST_FLAGS_DIGIT_AT));
    return traceIdRatio(traceparentHeader) < this.#sampleRate;
  }

  #tryCountAgainstRateLimit(): boolean {
    const second = Math.floor(performance.now() / 1_000);
    if (second !== this.#currentSecond) {
      this.#currentSecond = second;
      this.#countThisSecond = 0;
    }
    this.#countThisSecond += 1;
    return this.#countThisSecond <= this.#perSecondMax;
  }
}

/**
 * Maps the trace id to [0, 1) by XORing its four 32-bit words, as OpenTelemetry's ratio sampler
 * does.
 */
function traceIdRatio(traceparent: string): number {
  let folded = 0;
  for (let i = 0; i < 32; i++) {
    const digit = Number.parseInt(traceparent.charAt(TRACE_ID_START + i), 16);
    // A word has 8 hex digits of 4 bits each, the highest first.
    const laterDigitsInWord = 7 - (i % 8);
    folded ^= digit << (4 * laterDigitsInWord);
  }
  return (folded >>> 0) / 2 ** 32;
}

function randomId(bytes: number): string {
  return randomBytes(bytes).toString('hex');
}

/**
 * Returns the Unix time at which `performance.now()` was 0. Prefers `performance.timeOrigin`, which
 * is more precise than `Date.now()`, unless the two have drifted apart.
 */
function originMs(): number {
  const byWallClock = Date.now() - performance.now();
  return Math.abs(byWallClock - performance.timeOrigin) < 2 ? performance.timeOrigin : byWallClock;
}
