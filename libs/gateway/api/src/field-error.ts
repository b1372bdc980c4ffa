import { DecodeError } from '@kvstore/std';

/**
 * Thrown for a message that can be parsed, but is not valid for the method. The error text is a
 * sentence for the client.
 */
export class FieldError extends DecodeError {}
