/** The status line and the header fields of a response. A field is looked up only when it is needed. */

const VALID_HEAD = /^HTTP\/1\.[01] \d{3}(?: [^\r\n]*)?(?:\r\n[\w!#$%&'*+.^`|~-]+:[^\r\n]*)*$/;
const STATUS_START = 'HTTP/1.1 '.length;
const STATUS_END = STATUS_START + 3;

export class ResponseHead {
  readonly status: number;
  readonly #text: string;
  readonly #lowerCase: string;

  /** `text` ends before the empty line. Throws if it is not HTTP/1.x. */
  constructor(text: string) {
    if (!VALID_HEAD.test(text)) throw malformed('its head is not valid');
    this.status = Number(text.slice(STATUS_START, STATUS_END));
    this.#text = text;
    this.#lowerCase = text.toLowerCase();
  }

  /** Like `Headers.get`, for a name in lower case. */
  get(name: string): string | null {
    const label = `\r\n${name}:`;
    let joined: string | null = null;
    for (let at = this.#lowerCase.indexOf(label); at !== -1;) {
      const lineEnd = this.#text.indexOf('\r', at + label.length);
      const end = lineEnd === -1 ? this.#text.length : lineEnd;
      const value = this.#text.slice(at + label.length, end).trim();
      joined = joined === null ? value : `${joined}, ${value}`;
      at = this.#lowerCase.indexOf(label, end);
    }
    return joined;
  }

  get keepsConnection(): boolean {
    const options = this.get('connection') ?? '';
    return this.#text.startsWith('HTTP/1.1')
      ? !/\bclose\b/i.test(options)
      : /\bkeep-alive\b/i.test(options);
  }
}

export function malformed(reason: string): Error {
  return new Error(`the answer is not HTTP/1.1: ${reason}`);
}
