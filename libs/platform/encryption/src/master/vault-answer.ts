/** Interprets the status and errors of a Vault response. */
import { fieldOf, type JsonAnswer } from './request-json.ts';

/** Returns the body of a successful response. Otherwise throws an error with the reason. */
export function successBodyOf(answer: JsonAnswer): unknown {
  if (answer.status === 200) return answer.body;
  throw new Error(reasonOf(answer));
}

export function reasonOf({ status, body }: JsonAnswer): string {
  const errors = fieldOf(body, 'errors');
  const reason = Array.isArray(errors) ? errors.join(', ').replaceAll(/\s+/g, ' ').trim() : '';
  return `status ${status}${reason && `, ${reason.slice(0, 200)}`}`;
}
