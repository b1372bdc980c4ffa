/**
 * The option `values=json`, which returns stored JSON values as JSON instead of as strings. The
 * option does not apply to gRPC, so the proto file does not declare it.
 */
import {
  type MessageSchema,
  operationNames,
  operationOf,
  streamOf,
  takesJsonValue,
  type ValueForm,
} from '@kvstore/api';
import { refuse } from '@kvstore/contract';

/** Throws `FailureException`. */
export function valueFormOf(given: unknown = 'text'): ValueForm {
  return given === 'text' || given === 'json'
    ? given
    : refuse('The option values must be text or json.');
}

/** Whether the answer to this request can have a stored value. */
export function takesValueForm(request: MessageSchema): boolean {
  const operations = [streamOf('Watch'), ...operationNames.map((name) => operationOf(name))];
  return operations.some((each) => each.request === request && holdsValues(each.reply));
}

/** Whether the message itself has a value and its content type. */
export function hasTypedValue(message: MessageSchema): boolean {
  return takesJsonValue(message) && message.byName.has('content_type');
}

function holdsValues(message: MessageSchema, seen = new Set<MessageSchema>()): boolean {
  if (seen.has(message)) return false;
  seen.add(message);
  return (
    hasTypedValue(message) ||
    message.fields.some(
      ({ type }) => typeof type === 'object' && type.is === 'message' && holdsValues(type, seen),
    )
  );
}
