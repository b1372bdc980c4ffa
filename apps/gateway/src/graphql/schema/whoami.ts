/** The caller's identity and permissions. */
export const WHOAMI = `
extend type Query {
  "Returns the caller's identity, roles and permissions."
  whoami: Caller!
}

"The identity and permissions of the client that sent the request."
type Caller {
  """
  The caller's name in the audit log: a username, \`jwt:NAME\` (JWT login), \`ldap:NAME\` (LDAP
  login), \`token\` (the store's token), \`(guest)\` (no credentials), or \`anonymous\` (a store
  without authentication).
  """
  principal: String!
  """
  The caller's subject, which replaces the \`sub\` placeholder in permissions to give each person
  their own keys. It is the \`sub\` claim of a JWT, or the login method and name, such as
  \`password~ann\`. Null if the caller has no subject that permissions can use, as with a guest or
  the store's token.
  """
  sub: String
  "Whether the request has no credentials and was given the guest roles."
  guest: Boolean!
  "The names of the caller's roles."
  roles: [String!]!
  """
  The permissions of the caller's roles, such as \`kvstore:write:users/ann/*\`. Placeholders for
  login claims, such as \`sub\`, are replaced by the caller's values.
  """
  permissions: [String!]!
  """
  Whether the caller has full access, because it sent the token configured for the whole store
  (\`auth_token_file\`) or the store requires no authentication.
  """
  everythingAllowed: Boolean!
  """
  The key prefix that the caller's roles are restricted to, if any. It is a prefix of keys, not of
  namespace names.
  """
  namespacePrefix: String
  "The namespaces in which at least one of the caller's roles applies. Empty means all namespaces."
  namespaces: [String!]!
  "Warnings that explain why a configured permission or group-to-role mapping has no effect for this caller."
  warnings: [String!]!
}
`;
