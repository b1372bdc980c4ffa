/** The people of the model, and what each may do. Each has a folder of its own, and one folder is shared. */
import type { Circumstances } from './circumstances.ts';

export const PEOPLE = ['ann', 'bob', 'eve'] as const;
export type Person = (typeof PEOPLE)[number];

export const SHARED_FOLDER = 'shared/';
/** Everybody may create keys here, and nobody may change them. */
export const INBOX_FOLDER = 'inbox/';
/** Loses the shared folder again and again under the fault `roles-change`. */
export const SUSPENDED_PERSON = 'bob' satisfies Person;
const READER = 'eve' satisfies Person;

export interface Need {
  readonly verb: 'read' | 'write' | 'create';
  /** A key, or a prefix within one folder. */
  readonly key: string;
}

export const reads = (key: string): Need => ({ verb: 'read', key });
export const writes = (key: string): Need => ({ verb: 'write', key });
export const creates = (key: string): Need => ({ verb: 'create', key });

/** The permissions of the role that has the person's name. */
export function permissionsOf(
  person: Person,
  { isSuspended = false, hasInbox = true } = {},
): string[] {
  const verbs = person === READER ? ['read', 'list'] : ['*'];
  const shared = isSuspended ? [] : verbs.map((verb) => `kvstore:${verb}:${SHARED_FOLDER}*`);
  const inbox = hasInbox ? [`kvstore:create:${INBOX_FOLDER}*`] : [];
  return ['kvstore:*:users/${sub}/*', ...inbox, ...shared];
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
    return [SHARED_FOLDER, ...PEOPLE.map((person) => this.folderOf(person))];
  }

  folderOf(person: Person): string {
    return this.#login === 'jwt' ? `users/${person}/` : `users/${this.#login}~${person}/`;
  }

  allows(person: Person, { verb, key }: Need, { isSuspended = false } = {}): boolean {
    if (!this.hasRoles || key.startsWith(this.folderOf(person))) return true;
    if (key.startsWith(INBOX_FOLDER)) return verb === 'create';
    if (!key.startsWith(SHARED_FOLDER)) return false;
    if (person === SUSPENDED_PERSON) return !isSuspended;
    return verb === 'read' || person !== READER;
  }
}
