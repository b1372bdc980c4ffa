/** The type that json-schema-to-typescript makes of `card.schema.json`. */
export interface Card {
  title: string;
  assignee?: string;
}
