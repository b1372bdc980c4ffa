/** The caller's identity and permissions. */
export const WHOAMI = `
extend type Query {
  "The caller's identity, and what its roles allow."
  whoami: Caller!
}

"The sender of a request."
type Caller {
  "The name in the audit log: a username, jwt:NAME, ldap:NAME, token, (guest), or anonymous in an open store."
  principal: String!
  "The text that the claim sub has in permissions; null if the caller has no usable one."
  sub: String
  "Whether the request has no credentials, and got the roles of guests."
  guest: Boolean!
  "The names of the caller's roles."
  roles: [String!]!
  "The permissions of these roles, with claims replaced by their values."
  permissions: [String!]!
  "Whether the caller has the token of the store, or the store is open."
  everythingAllowed: Boolean!
  "The key prefix that the roles are restricted to, if any."
  namespacePrefix: String
  "The namespaces in which some of the roles apply; empty for all namespaces."
  namespaces: [String!]!
  "The reasons why a permission or a group mapping grants nothing to this caller."
  warnings: [String!]!
}
`;
