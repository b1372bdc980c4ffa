import { describeValue } from '../model/checks.ts';

/**
 * The text of whatever a job has thrown. It never throws. An `AggregateError`, as of a refused
 * connection, may have no message of its own.
 */
export function messageOf(error: unknown): string {
  try {
    const { message, errors, name } = (error ?? {}) as Partial<AggregateError>;
    const inner = errors?.[0] as Partial<Error> | undefined;
    const text = [error, message, inner?.message, name].find(
      (each): each is string => typeof each === 'string' && each !== '',
    );
    return text ?? describeValue(error);
  } catch {
    return 'an error whose message cannot be read';
  }
}
