/**
 * Converts between a role as administrators write it, with one list of permissions, and the stored
 * form, which lists `create`, `history` and claim-based permissions separately (ADR 38). The latter have a
 * placeholder like `${sub}`, which is filled in with a claim of the caller's token. In the written
 * form, `$${` stands for a literal `${`.
 */
import type { Role } from '../access-document.ts';
import {
  escapeClaims,
  hasClaimPlaceholder,
  parseClaimPermission,
  separatorsOf,
  unescapeClaims,
} from './claim-permission.ts';
import { isCreatePermission, isHistoryPermission } from './permission.ts';

type WrittenRole = Pick<Role, 'name' | 'permissions'>;

export function storedRole({ name, permissions }: WrittenRole): Role {
  const creating = permissions.filter(isCreatePermission);
  const history = permissions.filter(isHistoryPermission);
  const others = permissions.filter(
    (text) => !isCreatePermission(text) && !isHistoryPermission(text),
  );
  const withClaims = others.filter(hasClaimPlaceholder);
  return {
    name,
    permissions: others.filter((text) => !hasClaimPlaceholder(text)).map(unescapeClaims),
    ...(withClaims.length > 0 && { claim_permissions: withClaims }),
    ...(creating.length > 0 && { create_permissions: creating }),
    ...(history.length > 0 && { history_permissions: history }),
  };
}

export function writtenRole(role: Role): WrittenRole {
  const { claim_permissions = [], create_permissions = [], history_permissions = [] } = role;
  const asWritten = [...claim_permissions, ...create_permissions, ...history_permissions];
  return { name: role.name, permissions: [...role.permissions.map(escapeClaims), ...asWritten] };
}

/** Returns warnings about valid permissions that may not mean what their author expects. */
export function warningsOfRole({ permissions }: WrittenRole): string[] {
  return permissions.flatMap((text) => {
    const parsed = parseClaimPermission(text);
    // A string is the reason why the permission is invalid.
    if (typeof parsed === 'string') return [];
    // The text of the permission's key, with a space for each placeholder.
    const literal = parsed.literals.join(' ');
    // Find a likely placeholder that lacks its `$`, such as `{sub}`.
    const braces = /(?<!\$)\{[^{}\s]+\}/.exec(literal)?.[0];
    // A separator is the character right after a placeholder, such as the `/` in `${sub}/`.
    const separator = separatorsOf(parsed).find((each) => each !== '/');
    return [
      literal.includes('*') && `In "${text}", a * before the end is literal text, not a wildcard.`,
      braces && `In "${text}", ${braces} is literal text. Write $${braces} for a claim.`,
      /(?<!:)\/\//.test(literal) &&
        `"${text}" has "//". If a shell has removed a claim there, use single quotes.`,
      separator &&
        `"${text}" makes "${separator}" a separator: a claim that contains it grants nothing, in any role. Use "/" to avoid that.`,
    ].filter((warning) => typeof warning === 'string');
  });
}
