/** Why there is no link, or none any more. */
export type LinkFault =
  /** Nothing answers at its address, or not in time. */
  | 'unreachable'
  /** The other side closed the connection. If it refused this one, its log says why. */
  | 'hung-up'
  /** It sent what no process of this version sends. */
  | 'malformed'
  /** It is of another cluster. */
  | 'cluster'
  /** It is another process than the one that was meant. */
  | 'name'
  | 'secret'
  | 'certificate'
  /** It has a link to another process of this one's name. */
  | 'taken'
  /** It did not confirm in time what was sent to it. */
  | 'silent';

export class LinkError extends Error {
  override readonly name = 'LinkError';
  readonly code: LinkFault;
  readonly retryable = true;

  constructor(code: LinkFault, cause?: unknown) {
    super(`no link: ${code}`, { cause });
    this.code = code;
  }
}
