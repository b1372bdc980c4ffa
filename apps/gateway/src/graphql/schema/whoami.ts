/** The caller's identity and permissions. */
export const WHOAMI = `
extend type Query {
  "Returns the caller's identity, roles and permissions."
  whoami: Caller!
}

"The identity and permissions of the client that sent the request."
type Caller {
  """
  The caller's name in the audit log:
  - A username: a user of the store.
  - \`jwt:NAME\` or \`ldap:NAME\`: a JWT or LDAP login.
  - \`token\`: the store's access token.
  - \`(guest)\`: a request without credentials.
  - \`anonymous\`: a store without authentication.
  """
  principal: String!
  """
  The caller's user id, as used in per-user permissions such as \`kvstore:write:users/\${sub}/*\`.
  For a JWT, the id is its \`sub\` claim. For other logins, the id is the method and name, such as
  \`password~ann\`. Null if the caller has no usable id, for example a guest or the store's token.
  """
  sub: String
  "Whether the request has no credentials and was given the guest roles."
  guest: Boolean!
  "The names of the caller's roles."
  roles: [String!]!
  """
  The permissions of the caller's roles, with placeholders filled in. For example,
  \`kvstore:write:users/\${sub}/*\` appears as \`kvstore:write:users/ann/*\`.
  """
  permissions: [String!]!
  """
  Whether the caller has full access. True if the caller sent the store's access token
  (\`auth_token_file\`), or if the store requires no authentication.
  """
  everythingAllowed: Boolean!
  """
  The key prefix that the caller's roles are restricted to, such as \`team-a/\`, or null if there is
  none. Despite the field's name, the prefix applies to keys, not to namespaces.
  """
  namespacePrefix: String
  "The namespaces in which at least one of the caller's roles applies. Empty means all namespaces."
  namespaces: [String!]!
  "Warnings that explain why a configured permission or group-to-role mapping has no effect for this caller."
  warnings: [String!]!
}
`;
