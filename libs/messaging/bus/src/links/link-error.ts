/** Why a link could not be opened, or was lost. */
export type LinkFault =
  /** Nothing answered at the address in time. */
  | 'unreachable'
  /** The peer closed the connection. If it refused the link, its log says why. */
  | 'hung-up'
  /** The peer violated the protocol. */
  | 'malformed'
  /** The peer belongs to another cluster. */
  | 'cluster'
  /** The process that answered has a different name from the one that was dialled. */
  | 'name'
  /** The peer does not know the cluster secret. */
  | 'secret'
  /** No trusted CA has signed the peer's certificate. */
  | 'certificate'
  /** A certificate or CA certificate on either side has expired or is not valid yet. */
  | 'expired'
  /** The peer cannot encrypt, but encryption is required. */
  | 'plain'
  /** This process's name is taken: the peer already has a link to another process of that name. */
  | 'taken'
  /** The peer did not acknowledge messages in time. */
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

/** The names of the dialer and of the process that it asked for. */
export interface LinkCall {
  readonly from: string;
  readonly to: string;
}

/**
 * Thrown when the listener refuses a dialer. With code `name`, the dialer has proved that it knows
 * the cluster secret, but has asked for another process. With code `secret`, that proof has failed,
 * so the names in `call` are unverified.
 */
export class RefusedCallError extends LinkError {
  readonly call: LinkCall;

  constructor(code: 'name' | 'secret', { from, to }: LinkCall) {
    super(code);
    this.call = { from, to };
  }
}
