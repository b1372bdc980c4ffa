/**
 * A message that keeps the names of request fields apart from its text, so that each protocol can
 * spell them its own way. A name is the field's path in the proto, such as `samples[2].time_ms`.
 */
export type Phrase = string | number | { readonly field: string } | readonly Phrase[];

/** A template tag that reads `{name}` as a field. Braces in an inserted string stay text. */
export function phrase(literals: TemplateStringsArray, ...inserted: readonly Phrase[]): Phrase {
  return literals.map((literal, at) => [
    literal.split(/\{(\w+)\}/).map((part, i) => (i % 2 === 0 ? part : { field: part })),
    inserted[at] ?? '',
  ]);
}

/** The sentence "The field … `fault`." */
export function aboutField(field: string, fault: Phrase): Phrase {
  return phrase`The field ${{ field }} ${fault}.`;
}

export function spell(text: Phrase, nameOf = (field: string) => field): string {
  if (typeof text !== 'object') return String(text);
  return 'field' in text ? nameOf(text.field) : text.map((part) => spell(part, nameOf)).join('');
}

export function fieldsIn(text: Phrase): string[] {
  if (typeof text !== 'object') return [];
  return 'field' in text ? [text.field] : text.flatMap(fieldsIn);
}
