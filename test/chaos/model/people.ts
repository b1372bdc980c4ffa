/**
 * The people of the model, and what each may do. Each has a folder of its own, except for one who may write nothing at
 * all. One folder is shared, and one is an inbox.
 */
import type { Circumstances } from './circumstances.ts';

export const OWNERS = ['ann', 'bob', 'eve'] as const;
/** Reads all folders but the inbox. The store answers her transactions without its log. */
export const READER = 'ida';
export const PEOPLE = [...OWNERS, READER] as const;
export type Person = (typeof PEOPLE)[number];

/** All people have this role. It gives them `kvstore:history` until the guest phase, because a seed may take minutes. */
export const HISTORY_ROLE = 'historian';
/** Has no permission before the guest phase. */
export const GUEST_ROLE = 'guest';

export const SHARED_FOLDER = 'shared/';
/** Its keeper may do anything here. The other owners may only create keys. */
export const INBOX_FOLDER = 'inbox/';
export const INBOX_KEEPER = 'ann' satisfies Person;
/** Loses the shared folder again and again under the fault `roles-change`. */
export const SUSPENDED_PERSON = 'bob' satisfies Person;
/** May only read the shared folder. */
export const VISITOR = 'eve' satisfies Person;

export interface Need {
  readonly verb: 'read' | 'write' | 'create';
  /** A key, or a prefix within one folder. */
  readonly key: string;
}

export const reads = (key: string): Need => ({ verb: 'read', key });
export const writes = (key: string): Need => ({ verb: 'write', key });
export const creates = (key: string): Need => ({ verb: 'create', key });

/** The permissions of the role that has the person's name. */
export function permissionsOf(person: Person, { isSuspended = false } = {}): string[] {
  const reading = (folder: string) => [`kvstore:read:${folder}*`, `kvstore:list:${folder}*`];
  if (person === READER) return [SHARED_FOLDER, 'users/'].flatMap(reading);
  const shared = person === VISITOR ? reading(SHARED_FOLDER) : [`kvstore:*:${SHARED_FOLDER}*`];
  const inbox = `kvstore:${person === INBOX_KEEPER ? '*' : 'create'}:${INBOX_FOLDER}*`;
  return ['kvstore:*:users/${sub}/*', inbox, ...(isSuspended ? [] : shared)];
}

export class Rights {
  readonly #login: Circumstances['login'];

  constructor(login: Circumstances['login']) {
    this.#login = login;
  }

  /** Without roles, everybody may do everything. */
  get hasRoles(): boolean {
    return this.#login !== 'none' && this.#login !== 'token';
  }

  get folders(): readonly string[] {
    return [SHARED_FOLDER, ...OWNERS.map((person) => this.folderOf(person))];
  }

  authorOf(person: Person): string | undefined {
    if (this.#login === 'none') return undefined;
    if (this.#login === 'token') return 'token';
    return this.#login === 'jwt' ? `jwt:${person}` : person;
  }

  folderOf(person: Person): string {
    return this.#login === 'jwt' ? `users/${person}/` : `users/${this.#login}~${person}/`;
  }

  allows(person: Person, { verb, key }: Need, { isSuspended = false } = {}): boolean {
    if (!this.hasRoles) return true;
    if (person === READER) return verb === 'read' && !key.startsWith(INBOX_FOLDER);
    if (key.startsWith(this.folderOf(person))) return true;
    if (key.startsWith(INBOX_FOLDER)) return verb === 'create' || person === INBOX_KEEPER;
    if (!key.startsWith(SHARED_FOLDER)) return false;
    if (person === SUSPENDED_PERSON) return !isSuspended;
    return verb === 'read' || person !== VISITOR;
  }

  mayOnlyCreate(person: Person, key: string): boolean {
    return this.allows(person, creates(key)) && !this.allows(person, writes(key));
  }
}
