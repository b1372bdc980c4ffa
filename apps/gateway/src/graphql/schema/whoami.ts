/** The caller's identity and permissions. */
export const WHOAMI = `
extend type Query {
  "Returns the caller's identity, roles and permissions."
  whoami: Caller!
}

"The identity and permissions of the client that sent the request."
type Caller {
  """
  The caller's name in the audit log: a username, \`jwt:NAME\`, \`ldap:NAME\`, \`token\`,
  \`(guest)\`, or \`anonymous\` in a store without authentication.
  """
  principal: String!
  "The value substituted for the \`sub\` (subject) claim in permissions. Null if the caller has no usable subject."
  sub: String
  "Whether the request has no credentials and was given the guest roles."
  guest: Boolean!
  "The names of the caller's roles."
  roles: [String!]!
  "The permissions of the caller's roles, with claim placeholders replaced by their values."
  permissions: [String!]!
  "Whether the caller has full access, because it sent the store's token or the store requires no authentication."
  everythingAllowed: Boolean!
  "The key prefix that the roles are restricted to, if any."
  namespacePrefix: String
  "The namespaces in which at least one of the caller's roles applies. Empty means all namespaces."
  namespaces: [String!]!
  "Warnings that explain why a configured permission or group-to-role mapping has no effect for this caller."
  warnings: [String!]!
}
`;
