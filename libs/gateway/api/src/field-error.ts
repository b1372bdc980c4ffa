import { DecodeError, type Phrase, phrase, spell } from '@kvstore/std';

/** Thrown for a message that is not valid for the method, with a sentence for the client. */
export class FieldError extends DecodeError {
  readonly sentence: Phrase;

  constructor(sentence: Phrase) {
    super(spell(sentence));
    this.sentence = sentence;
  }
}

/** A `FieldError` about JSON. A caller whose JSON is not an HTTP body gives `fault` its own subject. */
export class BodyError extends FieldError {
  readonly fault: Phrase;

  constructor(fault: Phrase) {
    super(phrase`The body ${fault}.`);
    this.fault = fault;
  }
}
