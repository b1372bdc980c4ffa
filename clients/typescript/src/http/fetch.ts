/** The subset of `fetch` that the client uses. A custom implementation needs no more. */
export type Fetch = (url: string, request: FetchRequest) => Promise<FetchAnswer>;

export interface FetchRequest {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
  readonly body?: string | Uint8Array<ArrayBuffer>;
  readonly redirect?: 'manual';
}

export interface FetchAnswer {
  readonly status: number;
  readonly headers: { get(name: string): string | null };
  text(): Promise<string>;
  readonly redirected?: boolean;
  readonly url?: string;
  /** Needed only for large values. */
  readonly body?: ReadableStream<Uint8Array> | AsyncIterable<Uint8Array> | null;
}

/** A response whose body has been read, unless it is streamed. */
export interface Answer {
  readonly status: number;
  readonly headers: FetchAnswer['headers'];
  /** The URL that has answered, if a redirect was followed. */
  readonly redirectedTo?: string | undefined;
  /** Empty if the answer is streamed. */
  readonly text: string;
  /** Set if the answer is streamed. */
  readonly body?: FetchAnswer['body'];
}
