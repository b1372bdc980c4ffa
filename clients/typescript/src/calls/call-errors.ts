/** Gives the error of a call its key and the stack of its caller, which a queue or a batch has lost. */
import { KvError } from '../model/errors.ts';

const attributed = new WeakSet<KvError>();

/** Must run in an async function that the caller awaits. With nested calls, the innermost one counts. */
export function attributeToCall(thrown: unknown, key: string | undefined): void {
  if (!(thrown instanceof KvError) || attributed.has(thrown)) return;
  attributed.add(thrown);
  const { stack = '' } = thrown;
  const lines = new Error().stack?.split('\n') ?? [];
  const callers = lines.filter((line) => line.includes(' at async ') && !stack.includes(line));
  Object.assign(thrown, { key, stack: [stack, ...callers].join('\n') });
}

/** Copies the error of a shared request for one of its calls. */
export function copyOfError(thrown: unknown): unknown {
  if (!(thrown instanceof KvError)) return thrown;
  const { code, message, retryable, details, cause } = thrown;
  return new KvError(code, message, { retryable, problem: details, cause });
}
