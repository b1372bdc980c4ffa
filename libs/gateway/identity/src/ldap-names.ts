/**
 * Builds the name with which a user binds to LDAP: a DN, or an Active Directory logon name. A logon
 * name is either a principal name (`ada@example.org`) or a down-level name (`EXAMPLE\ada`).
 */
import { StartError } from '@kvstore/lifecycle';

const PLACEHOLDER = '{username}';
const PRINCIPAL_NAME = /^\{username\}@[\w.-]+$/;
const DOWN_LEVEL_NAME = /^[\w.-]+\\\{username\}$/;
/**
 * Characters that are refused in a logon name. They cannot be escaped, and would let a username
 * refer to another domain or a DN.
 */
const NOT_IN_LOGON_NAMES = /["/\\[\]:;|=,+*?<>@]/;

/**
 * Captures the attribute and the value of the DN component that has the placeholder, such as
 * `uid={username}`.
 */
const ATTRIBUTE_WITH_PLACEHOLDER = /([\w-]+)=([^,+=]*\{username\}[^,+]*)/;

export interface NamingAttribute {
  readonly attribute: string;
  readonly value: string;
}

export class BindNames {
  readonly #template: string;
  /** True if the bind names are DNs, false if they are logon names. */
  readonly isDn: boolean;

  /** Throws `StartError`. */
  constructor(template: string) {
    this.#template = template;
    // Allow only DNs and logon names. With a bare username as the bind name, the `ldapts` library
    // would mistake some usernames for the names of login methods.
    this.isDn = template.includes(PLACEHOLDER) && template.includes('=');
    if (!this.isDn && !PRINCIPAL_NAME.test(template) && !DOWN_LEVEL_NAME.test(template)) {
      throw new StartError(
        'CONFIGURATION',
        `ldap.user_dn has no ${PLACEHOLDER}, or is neither a DN nor a logon name`,
        `Write it as uid=${PLACEHOLDER},ou=people,dc=example,dc=org, as ${PLACEHOLDER}@example.org, or as EXAMPLE\\${PLACEHOLDER}.`,
      );
    }
  }

  /** Returns the attribute and value that distinguish this user's entry from its siblings. */
  attributeOf(username: string): NamingAttribute {
    const filled = (template: string): string => template.replaceAll(PLACEHOLDER, () => username);
    if (this.isDn) {
      const [, attribute = 'uid', value = PLACEHOLDER] =
        ATTRIBUTE_WITH_PLACEHOLDER.exec(this.#template) ?? [];
      return { attribute, value: filled(value) };
    }
    return PRINCIPAL_NAME.test(this.#template)
      ? { attribute: 'userPrincipalName', value: filled(this.#template) }
      : { attribute: 'sAMAccountName', value: username };
  }

  /** Returns the bind name, or undefined if no user of the directory can have this username. */
  bindNameFor(username: string): string | undefined {
    if (!this.isDn && NOT_IN_LOGON_NAMES.test(username)) return undefined;
    return this.#template.replaceAll(PLACEHOLDER, () =>
      this.isDn ? escapeDn(username) : username,
    );
  }
}

/**
 * Escapes a value for use in a DN (RFC 4514). NUL would need a special escape, but usernames cannot
 * contain it.
 */
export function escapeDn(username: string): string {
  return username.replaceAll(/["+,;<=>\\]|^[ #]| $/g, String.raw`\$&`);
}
