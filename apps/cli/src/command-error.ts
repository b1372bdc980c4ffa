/** Thrown when a command cannot be carried out as given. The message is one line for the user. */
export class CommandError extends Error {
  override readonly name = 'CommandError';
  readonly exitCode: number;
  /** The machine-readable code, for programs that receive errors as JSON. */
  readonly code: string;

  constructor(message: string, exitCode = 1, code = 'INVALID_ARGUMENT') {
    super(message);
    this.exitCode = exitCode;
    this.code = code;
  }
}
